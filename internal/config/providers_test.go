package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestProviders(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("SECRET_A", "${env:SECRET_A}!")
	t.Setenv("OTHER", "x")
	if err := os.WriteFile("f", []byte("\uFEFFk=v\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const class = "org.apache.kafka.common.config.provider."
	props := map[string]string{
		"config.providers":            "file, dir,env",
		"config.providers.file.class": class + "FileConfigProvider", "config.providers.file.param.allowed.paths": ".",
		"config.providers.dir.class": class + "DirectoryConfigProvider",
		"config.providers.env.class": class + "EnvVarConfigProvider", "config.providers.env.param.allowlist.pattern": "SECRET_.*",
	}
	for value, want := range map[string]string{
		"a${file:f:k}b${dir:.:f}": "avbk=v", "${env:SECRET_A}": "${env:SECRET_A}!", "${x}${x:y}${": "${x}${x:y}${",
		"${file:f:x}": "no such key", "${file:../f:k}": "allowed.paths", "${file:.:k}": "not a regular file", "${env:OTHER}": "leaves it out",
		"${dir:.:" + filepath.Join("..", "f") + "}": "not the name of a file",
	} {
		props["ssl.key.password"] = value
		s, warnings, err := Load(props)
		if got, _ := s.Raw("ssl.key.password"); len(warnings) > 0 || got != want && (err == nil || !strings.HasSuffix(err.Error(), want)) {
			t.Errorf("%s: %q, %v, %v", value, got, warnings, err)
		}
	}
}
