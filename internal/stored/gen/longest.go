package main

// longestMethod writes the method that measures the strings of st, at any depth.
func (e *emitter) longestMethod(st *structure) {
	e.p("func (m *%s) longestString() (n int) {", st.goName)
	for _, f := range st.fields {
		switch name := "m." + f.goName; {
		case f.kind == "string" && f.nullable:
			e.p("if %s != nil {\nn = max(n, len(*%[1]s))\n}", name)
		case f.kind == "string":
			e.p("n = max(n, len(%s))", name)
		case f.kind == "struct" && f.nullable:
			e.p("if %s != nil {\nn = max(n, %[1]s.longestString())\n}", name)
		case f.kind == "struct":
			e.p("n = max(n, %s.longestString())", name)
		case f.of != nil:
			e.p("for i := range %s {\nn = max(n, %[1]s[i].longestString())\n}", name)
		case f.elem == "string":
			e.p("for _, s := range %s {\nn = max(n, len(s))\n}", name)
		}
	}
	e.p("return n\n}\n")
}
