//go:build servers

package clients_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/api"
)

// watch calls done for each leader in the stream until it returns true.
func watch(ctx context.Context, url string, done func(api.Leader) bool) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s", url, response.Status)
	}
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		data, ok := strings.CutPrefix(lines.Text(), "data: ")
		if !ok {
			continue
		}
		var leader api.Leader
		if err := json.Unmarshal([]byte(data), &leader); err != nil {
			return err
		}
		if done(leader) {
			return nil
		}
	}
	return errors.Join(ctx.Err(), errors.New("the stream has ended"))
}
