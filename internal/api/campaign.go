package api

// Campaign is the request of a candidate for which journald follows the protocol of leases.
type Campaign struct {
	Candidate   string `json:"candidate"`
	Incarnation string `json:"incarnation"`
	Address     string `json:"address,omitzero"`
	Host        string `json:"host,omitzero"`
	Priority    int    `json:"priority,omitzero"`

	Cursor    string `json:"cursor,omitzero"` // of the last answer
	Epoch     uint64 `json:"epoch,omitzero"`  // 0 says that no work runs
	Unhealthy string `json:"unhealthy,omitzero"`
	WaitMs    int64  `json:"waitMs,omitzero"`
}

// CampaignResult is the answer to a [Campaign].
type CampaignResult struct {
	Leads        bool            `json:"leads"`
	Epoch        uint64          `json:"epoch"`
	ValidForMs   int64           `json:"validForMs"` // from before the request was sent
	AskAgainInMs int64           `json:"askAgainInMs"`
	Leader       *CampaignLeader `json:"leader,omitzero"`
	Reason       string          `json:"reason,omitzero"`  // why the caller does not lead
	Warning      string          `json:"warning,omitzero"` // a failure that must not cost the lease
	Cursor       string          `json:"cursor"`
}

// CampaignLeader is the process that leads in place of the caller.
type CampaignLeader struct {
	Candidate string `json:"candidate"`
	Address   string `json:"address"`
	Epoch     uint64 `json:"epoch"`
}

// Resignation ends the campaign of an incarnation, whose work has stopped.
type Resignation struct {
	Candidate   string `json:"candidate"`
	Incarnation string `json:"incarnation"`
	Reason      string `json:"reason,omitzero"`
}
