package utf8text

import "io"

// LineEnds reads the UTF-8 of In with \n in place of each \r\n and \r.
type LineEnds struct {
	In io.Reader

	isAfterCR bool
	hasLoneCR bool
}

// Read implements [io.Reader].
func (l *LineEnds) Read(p []byte) (int, error) {
	n, err := l.In.Read(p)
	kept := p[:0]
	for _, b := range p[:n] {
		l.hasLoneCR = l.hasLoneCR || (l.isAfterCR && b != '\n')
		switch {
		case b == '\r':
			kept = append(kept, '\n')
		case b != '\n' || !l.isAfterCR:
			kept = append(kept, b)
		}
		l.isAfterCR = b == '\r'
	}
	return len(kept), err
}

// HasLoneCR reports whether a line so far has ended without \n, so that tools such as tail count other lines.
func (l *LineEnds) HasLoneCR() bool { return l.hasLoneCR }
