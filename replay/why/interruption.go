package why

// addInterruption warns that the rest of the answer may be outdated, if another
// system runs the election and journald has lost sight of it.
func (b *answerBuilder) addInterruption() {
	if since := b.group.UnobservedSince(b.component); !since.IsZero() {
		b.addPoint("leader", nil,
			"The leader is unknown: the election has not been observed since %s. The last known state follows.",
			formatTime(since))
	}
}
