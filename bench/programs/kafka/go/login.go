package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
)

// login holds the TLS and SASL settings for a secured cluster: see README.md.
type login struct {
	tls                       *tls.Config
	mechanism, user, password string
}

// credentials is nil for an unsecured cluster.
var credentials *login

func readLogin() (*login, error) {
	mechanism := os.Getenv("KAFKA_MECHANISM")
	if mechanism == "" {
		return nil, nil
	}
	path := os.Getenv("KAFKA_CA")
	pem, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s has no certificate", path)
	}
	return &login{&tls.Config{RootCAs: authorities}, mechanism, os.Getenv("KAFKA_USER"), os.Getenv("KAFKA_PASSWORD")}, nil
}
