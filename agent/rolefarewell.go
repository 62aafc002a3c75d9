package agent

import (
	"context"
	"errors"
)

// lastReportTries allows for the answers that call on the sender to ask again.
const lastReportTries = 3

// askOnceMore is called when the agent stops. The program may have stopped just before, and otherwise
// nobody vouches for its term from now on. No hook follows from these reports, since none could finish.
func (r *roleReporter) askOnceMore(ctx context.Context) {
	if r.report.Cursor == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.opts.StopWithin)
	defer cancel()
	probe := *r.opts.role
	probe.deadline = min(probe.deadline, r.opts.StopWithin/2)
	answer := probe.run(ctx)
	r.logRole(&answer)
	err := r.reportLast(ctx, &answer)
	if err == nil && answer.role == roleLeader {
		err = r.reportLast(ctx, &roleAnswer{role: roleUnknown, err: errors.New("its agent has stopped")})
	}
	if err != nil {
		r.logger.Warn("journald was not told the program's last role", "error", err)
	}
}

func (r *roleReporter) reportLast(ctx context.Context, a *roleAnswer) error {
	r.prepareReport(a)
	for range lastReportTries {
		if answer, err := r.post(ctx, 0); err != nil || answer.AskAgainInMs != 0 {
			return err
		}
	}
	return nil
}
