package login

// ClientOptions returns the options of a client's sasl.jaas.config, such as username and password.
func ClientOptions(line string) (map[string]string, error) {
	modules, err := parseJAASLine(line)
	if err != nil {
		return nil, err
	}
	return modules[0].options, nil
}
