// SPDX-License-Identifier: Apache-2.0

// An S3 server for tests: Versity's gateway over a directory, where each folder is a bucket. Their
// own program brings two clouds and its test suite along, which take most of its time to compile.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/backend/meta"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/embedgw"
)

// A port that is free, unless somebody takes it within the next milliseconds.
func freeAddress() string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

// A line of the output is the address, once the server answers there.
func report(address string) {
	for {
		c, err := net.Dial("tcp", address)
		if err == nil {
			c.Close()
			fmt.Println(address)
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// A store that takes only two parts of each upload while a file exists. A test finds its client in the middle, however late it looks.
type holdingStore struct {
	*posix.Posix
	file string
}

func (h holdingStore) isHolding() bool {
	_, err := os.Stat(h.file)
	return err == nil
}

func (h holdingStore) UploadPart(ctx context.Context, part *s3.UploadPartInput) (*s3.UploadPartOutput, error) {
	if *part.PartNumber <= 2 || !h.isHolding() {
		return h.Posix.UploadPart(ctx, part)
	}
	for h.isHolding() {
		time.Sleep(10 * time.Millisecond)
	}
	return nil, errors.New("the part was held")
}

func serveTokens(dir string, store *embedgw.Config) error {
	return embedgw.RunIAMAPI(context.Background(), &embedgw.IAMConfig{
		RootUserAccess:                 store.RootUserAccess,
		RootUserSecret:                 store.RootUserSecret,
		Ports:                          []string{dir + "/public"},
		PrivatePorts:                   []string{dir + "/private"},
		IAMDir:                         dir,
		MaxConnections:                 100,
		MaxRequests:                    100,
		DisableOIDCThumbprintAutoFetch: true,
	})
}

func main() {
	cfg := &embedgw.Config{
		RootUserAccess:    os.Getenv("ROOT_ACCESS_KEY"),
		RootUserSecret:    os.Getenv("ROOT_SECRET_KEY"),
		MaxConnections:    1000,
		MaxRequests:       1000,
		KeepAlive:         true,
		Quiet:             true,
		MultipartMaxParts: 10000,
	}
	address := flag.String("listen", "", "HOST:PORT; default: a free port of 127.0.0.1")
	flag.StringVar(&cfg.Region, "region", "us-east-1", "that requests have to be signed for")
	flag.StringVar(&cfg.VirtualDomain, "domain", "", "buckets are served as BUCKET.DOMAIN, too")
	flag.StringVar(&cfg.CertFile, "cert", "", "PEM file, for https")
	flag.StringVar(&cfg.KeyFile, "key", "", "PEM file, for https")
	versions := flag.String("versioning-dir", "", "for earlier versions of objects; Object Lock needs it")
	metadata := flag.String("metadata-dir", "", "in place of extended attributes, which on ext4 hold no list of 1,000 parts")
	hold := flag.String("hold", "", "while this file exists, parts after the second wait; then they fail")
	flag.StringVar(&cfg.StandaloneIAMEndpoint, "token-service", "", "DIR/private of a token service, whose logins are accepted")
	tokens := flag.String("serve-tokens", "", "DIR: serve no buckets, but IAM and STS at the socket DIR/public")
	flag.Parse()
	if *tokens != "" {
		log.Fatal(serveTokens(*tokens, cfg))
	}
	if *address == "" {
		*address = freeAddress()
	}
	cfg.Ports = []string{*address}
	var storer meta.MetadataStorer = meta.XattrMeta{}
	if *metadata != "" {
		sidecar, err := meta.NewSideCar(*metadata)
		if err != nil {
			log.Fatal(err)
		}
		storer = sidecar
	}
	be, err := posix.New(flag.Arg(0), storer, posix.PosixOpts{Concurrency: 100, VersioningDir: *versions, SideCarDir: *metadata})
	if err != nil {
		log.Fatal(err)
	}
	go report(*address)
	log.Fatal(embedgw.RunVersityGW(context.Background(), opaqueIDStore{holdingStore{be, *hold}}, cfg))
}
