version: "2"
linters:
  default: none
  enable: [errcheck, govet, ineffassign, staticcheck, unused]
  settings:
    staticcheck:
      checks: ["SA*", "S1*"]
  exclusions:
    rules:
      - linters: [errcheck]
        text: '(fmt\.Fprint\w*|\.Close|\.Set(Read|Write)?Deadline)` is not checked'
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
