//go:build servers

package k8s_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
)

// renewalsVariable is an environment variable. It makes the test binary a
// process that only renews locks, so that its processor time is not counted for
// the test.
const renewalsVariable = "JOURNALD_TEST_RENEW"

// renewalSettings is the input of that process. It runs until the input ends.
type renewalSettings struct {
	Host, Namespace string
	CA, Cert, Key   []byte
	Objects         int
	Every           time.Duration // between two renewals of one lock
}

// renewalWorkers is the number of concurrent requests of that process.
const renewalWorkers = 32

// renewals is a running process that renews the locks of many objects.
type renewals struct {
	testing.TB
	rounds *bufio.Scanner
}

// startRenewals renews the locks of objects 0 to n-1 until the test ends.
func startRenewals(tb testing.TB, config *rest.Config, namespace string, n int, every time.Duration) *renewals {
	tb.Helper()
	command := exec.Command(os.Args[0])
	command.Env, command.Stderr = append(os.Environ(), renewalsVariable+"=1"), tb.Output()
	stdin, err := command.StdinPipe()
	require.NoError(tb, err)
	stdout, err := command.StdoutPipe()
	require.NoError(tb, err)
	require.NoError(tb, command.Start())
	tb.Cleanup(func() {
		require.NoError(tb, stdin.Close())
		_, err := io.Copy(io.Discard, stdout)
		require.NoError(tb, err)
		require.NoError(tb, command.Wait())
	})
	require.NoError(tb, json.NewEncoder(stdin).Encode(renewalSettings{
		Host: config.Host, Namespace: namespace, CA: config.CAData, Cert: config.CertData, Key: config.KeyData, Objects: n, Every: every,
	}))
	return &renewals{TB: tb, rounds: bufio.NewScanner(stdout)}
}

// round waits until each lock has been renewed once more.
func (r *renewals) round() {
	r.Helper()
	require.True(r, r.rounds.Scan(), "the renewals ended: %v", r.rounds.Err())
}

// renewLocks is the main function of that process.
func renewLocks(in io.Reader, out io.Writer) error {
	e := &renewalSettings{}
	stdin := json.NewDecoder(in)
	if err := stdin.Decode(e); err != nil {
		return fmt.Errorf("read what to renew: %w", err)
	}
	config := &rest.Config{Host: e.Host, QPS: -1, TLSClientConfig: rest.TLSClientConfig{CAData: e.CA, CertData: e.Cert, KeyData: e.Key}}
	c, err := typed.NewForConfig(config)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		_, _ = io.Copy(io.Discard, io.MultiReader(stdin.Buffered(), in))
		cancel()
	}()
	err = e.renew(ctx, c, out)
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// renew spreads the renewals evenly over a round, and writes a line after each
// round.
func (e *renewalSettings) renew(ctx context.Context, c *typed.CoreV1Client, out io.Writer) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	began := time.Now()
	due := time.NewTimer(0)
	defer due.Stop()
	next := make(chan int)
	var workers sync.WaitGroup
	defer workers.Wait()
	defer close(next)
	for range renewalWorkers {
		workers.Go(func() {
			for n := range next {
				if err := e.renewOne(ctx, c, n); err != nil {
					cancel(err)
				}
			}
		})
	}
	for n := 0; ; n++ {
		select {
		case <-due.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		select {
		case next <- n:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		due.Reset(time.Until(began.Add(time.Duration(n+1) * e.Every / time.Duration(e.Objects))))
		if n%e.Objects == e.Objects-1 {
			if _, err := fmt.Fprintln(out, n/e.Objects); err != nil {
				return err
			}
		}
	}
}

func (e *renewalSettings) renewOne(ctx context.Context, c *typed.CoreV1Client, n int) error {
	text, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]string{
		lockAnnotation: strings.Replace(longLeaseRecord(), "00:00:00", time.Now().UTC().Format("15:04:05.000000"), 1),
	}}})
	if err != nil {
		return err
	}
	_, err = c.ConfigMaps(e.Namespace).Patch(ctx, flinkConfigMapName(n%e.Objects), types.MergePatchType, text, metav1.PatchOptions{})
	return err
}

func flinkConfigMapName(n int) string { return fmt.Sprintf("flink-%d-cluster-config-map", n) }

// longLeaseRecord returns a lock that does not expire even if a slow machine
// renews it late.
func longLeaseRecord() string { return strings.Replace(lockRecord("jm-1"), "PT15S", "PT1H", 1) }

// flinkConfigMap returns the ConfigMap of a Flink session cluster with two
// jobs.
func flinkConfigMap(n int) *corev1.ConfigMap {
	data := map[string]string{}
	for _, component := range []string{"resourcemanager", "dispatcher", "restserver", "job-" + jobID(1), "job-" + jobID(2)} {
		data[flinkPrefix+component] = fmt.Sprintf("%s,pekko.tcp://flink@flink-%d.jobs.svc:6123/user/rpc/%s", session1, n, component)
	}
	for i := range 2 {
		data["jobGraph-"+jobID(i)] = strings.Repeat("rO0ABXNyADtvcmcu", 40) // a serialized handle
	}
	return &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{
			Name:        flinkConfigMapName(n),
			Labels:      map[string]string{"app": fmt.Sprintf("flink-%d", n), "type": "flink-native-kubernetes", "configmap-type": "high-availability"},
			Annotations: map[string]string{lockAnnotation: longLeaseRecord()},
		},
		Data: data,
	}
}

func jobID(n int) string { return strings.Repeat(fmt.Sprint(n), 32) }
