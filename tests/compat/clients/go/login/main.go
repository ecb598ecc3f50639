// go-zookeeper's part of security/logins.full.test.ts, which describes input and output. It has no SASL.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func owner(port, version, trustStore, keyStore string) string {
	number := map[string]uint16{"TLSv1.2": tls.VersionTLS12, "TLSv1.3": tls.VersionTLS13}[version]
	config := &tls.Config{MinVersion: number, MaxVersion: number, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(trustStore)))
	if keyStore != "-" {
		config.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(keyStore, keyStore))}
	}
	dial := func(network, address string, _ time.Duration) (net.Conn, error) {
		return tls.Dial(network, address, config)
	}
	conn, _, err := zk.Connect([]string{"127.0.0.1:" + port}, 40*time.Second, zk.WithDialer(dial))
	must(conn, err)
	defer func() { go conn.Close() }()
	path, err := conn.Create("/n", nil, zk.FlagEphemeralSequential, zk.AuthACL(zk.PermAll))
	if err == zk.ErrNoServer {
		return "refused"
	}
	acl, _, err := conn.GetACL(must(path, err))
	return must(acl, err)[0].Scheme + ":" + acl[0].ID
}

func main() {
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		words := strings.Split(in.Text(), "\t")
		fmt.Println("=>", owner(words[0], words[1], words[2], words[3]))
	}
}
