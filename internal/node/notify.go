package node

import (
	"cmp"

	"github.com/leadership-journal/journald/internal/notify"
)

// newNotifier returns the sender of notifications, or nil without receivers. A
// new receiver is told of the records after since.
func (n *Node) newNotifier(since uint64) *notify.Notifier {
	settings := n.effective.Notifications
	if len(settings.Receivers) == 0 {
		return nil
	}
	settings.Link = cmp.Or(settings.Link, notify.DefaultLink(&n.effective.Config, n.Address()))
	return notify.New(notify.Options{
		Settings:  settings,
		Log:       n.Log,
		Archive:   n.Archive,
		Active:    func() bool { return n.Projector.Status().Active },
		Logger:    n.logger,
		JetStream: n.Log.JetStream(),
		Replicas:  n.Log.Replicas(),
		Since:     since,
	})
}
