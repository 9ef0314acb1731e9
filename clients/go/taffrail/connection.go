// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "taffrail.io/api/taffrail/v1"
)

const (
	maxMessageBytes = 256 << 20
	socketBytes     = 256 << 10 // for one system call; gRPC's default is 32 KiB
	windowBytes     = 16 << 20  // above what a consumer reads ahead, so that only the broker paces it
	attemptTimeout  = 10 * time.Second
	spareLifetime   = 5 * time.Second // an idle connection may break unnoticed
	clusterIDHeader = "taffrail-cluster-id"
)

var tokenPattern = regexp.MustCompile(`^[!-~]+$`)

// connection chooses the broker to talk to. Each call and each stream has a channel of its own. So
// it resolves the name and reads the credentials again, and can leave a broker without disturbing
// the others. Only transactions reuse a channel, because they make many calls in a row.
type connection struct {
	addresses []string
	files     Credentials
	timeout   time.Duration
	clusterID string // set once, by greet
	current   atomic.Int32
	life      context.Context // ends when the client is closed
	end       context.CancelFunc

	mu    sync.Mutex
	spare spare
}

// spare is a channel whose last call has succeeded.
type spare struct {
	channel *grpc.ClientConn // nil if there is none
	index   int32
	since   time.Time
}

// An attempt uses a channel once. It returns gRPC's errors as they are.
type attempt func(ctx context.Context, channel *grpc.ClientConn) error

func newConnection(addresses []string, files Credentials, timeout time.Duration) (*connection, error) {
	c := &connection{addresses: addresses, files: files, timeout: timeout}
	if _, err := c.security(); err != nil {
		return nil, err
	}
	c.current.Store(rand.N(int32(len(addresses)))) // spreads the clients
	c.life, c.end = context.WithCancel(context.Background())
	return c, nil
}

func (c *connection) close() {
	c.end()
	c.keep(spare{})
}

// keep replaces the spare channel.
func (c *connection) keep(next spare) {
	c.mu.Lock()
	if c.life.Err() == nil || next.channel == nil {
		c.spare, next = next, c.spare
	}
	c.mu.Unlock()
	if next.channel != nil {
		next.channel.Close()
	}
}

// borrow returns the spare channel if that may be reused, or else a new one.
func (c *connection) borrow(index int32, reuse bool) (*grpc.ClientConn, error) {
	c.mu.Lock()
	if found := c.spare; reuse && found.channel != nil && found.index == index && time.Since(found.since) < spareLifetime {
		c.spare = spare{}
		c.mu.Unlock()
		return found.channel, nil
	}
	c.mu.Unlock()
	return c.open(index)
}

// greet waits until a broker answers, and keeps all later calls in its cluster.
func (c *connection) greet(ctx context.Context, timeout time.Duration) *Error {
	var headers metadata.MD
	err := c.retry(ctx, timeout, false, func(ctx context.Context, channel *grpc.ClientConn) error {
		request := &pb.ListTopicsRequest{PageSize: 1}
		_, err := pb.NewAdminServiceClient(channel).ListTopics(ctx, request, grpc.Header(&headers))
		return err
	})
	c.clusterID = strings.Join(headers.Get(clusterIDHeader), "")
	return err
}

// retry makes a unary call, and repeats it after passing failures.
func (c *connection) retry(ctx context.Context, timeout time.Duration, changes bool, call attempt) *Error {
	return repeat(ctx, timeout, changes, func(ctx context.Context) *Error { return c.use(ctx, call) })
}

func repeat(ctx context.Context, timeout time.Duration, changes bool, once func(context.Context) *Error) *Error {
	deadline := time.Now().Add(timeout)
	for failures := 0; ; {
		limited, cancel := context.WithTimeout(ctx, min(attemptTimeout, time.Until(deadline)))
		err := once(limited)
		cancel()
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return fromContext(ctx, changes)
		}
		if !err.isPassing() {
			return err.withOutcome(changes && failures > 0)
		}
		failures++
		delay := err.backoff(failures)
		if time.Until(deadline) < delay+100*time.Millisecond {
			return err.withOutcome(changes)
		}
		sleep(ctx, delay)
	}
}

// use lends a channel, and translates its errors. It moves on after a failure of the broker.
func (c *connection) use(ctx context.Context, call attempt) *Error {
	return c.lend(ctx, false, call)
}

func (c *connection) lend(ctx context.Context, reuse bool, call attempt) (failure *Error) {
	index := c.current.Load()
	channel, err := c.borrow(index, reuse)
	if err != nil { // a file may be missing while it is being renewed
		return newError(codes.Unavailable, "", "%v", err)
	}
	defer func() {
		if reuse && failure == nil {
			c.keep(spare{channel, index, time.Now()})
		} else {
			channel.Close()
		}
	}()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.life, cancel)()
	if c.clusterID != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, clusterIDHeader, c.clusterID)
	}
	if c.life.Err() != nil {
		return errClosed()
	}
	if err = call(ctx, channel); err == nil {
		return nil
	}
	if c.life.Err() != nil {
		return errClosed()
	}
	found := status.Convert(err)
	failure = fromStatus(found)
	if len(found.Details()) == 0 {
		failure.Message = c.addresses[index] + ": " + failure.Message
	}
	if failure.isPassing() && failure.Reason != "RECONNECT" {
		c.current.Store((index + 1) % int32(len(c.addresses)))
	}
	return failure
}

func (c *connection) open(index int32) (*grpc.ClientConn, error) {
	options, err := c.security()
	if err != nil {
		return nil, err
	}
	return grpc.NewClient("passthrough:///"+c.addresses[index], append(options,
		grpc.WithUserAgent("taffrail-go"),
		grpc.WithNoProxy(),
		grpc.WithDisableRetry(),
		grpc.WithReadBufferSize(socketBytes),
		grpc.WithWriteBufferSize(socketBytes),
		grpc.WithStaticStreamWindowSize(windowBytes),
		grpc.WithStaticConnWindowSize(windowBytes),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessageBytes)),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: 3 * time.Second}),
	)...)
}

func (c *connection) security() ([]grpc.DialOption, error) {
	if c.files == (Credentials{}) {
		return []grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())}, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.files.TLSCA != "" {
		pem, err := os.ReadFile(c.files.TLSCA)
		if err != nil {
			return nil, fmt.Errorf("cannot read tls-ca: %w", err)
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("tls-ca %s must contain certificates as PEM", c.files.TLSCA)
		}
	}
	if c.files.TLSCert != "" {
		identity, err := tls.LoadX509KeyPair(c.files.TLSCert, c.files.TLSKey)
		if err != nil {
			return nil, fmt.Errorf("cannot use tls-cert %s with its key: %w", c.files.TLSCert, err)
		}
		config.Certificates = []tls.Certificate{identity}
	}
	options := []grpc.DialOption{grpc.WithTransportCredentials(credentials.NewTLS(config))}
	if c.files.TokenFile == "" {
		return options, nil
	}
	text, err := os.ReadFile(c.files.TokenFile)
	if err != nil {
		return nil, fmt.Errorf("cannot read token-file: %w", err)
	}
	token := strings.TrimSpace(string(text))
	if !tokenPattern.MatchString(token) {
		return nil, fmt.Errorf("token-file %s must contain one token", c.files.TokenFile)
	}
	return append(options, grpc.WithPerRPCCredentials(bearer(token))), nil
}

type bearer string

func (b bearer) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Bearer " + string(b)}, nil
}

func (bearer) RequireTransportSecurity() bool { return true }
