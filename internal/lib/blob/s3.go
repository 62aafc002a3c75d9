package blob

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"

	"github.com/leadership-journal/journald/internal/lib/tlsfile"
)

// S3Options tell how to reach an S3-compatible store.
type S3Options struct {
	Endpoint string // URL; the default is AWS_ENDPOINT_URL, and then Amazon S3
	Region   string // the default is AWS_REGION, and then the store is asked
	CA       string // PEM file; the default is AWS_CA_BUNDLE, and then the system's

	// Credentials is a file in the format of ~/.aws/credentials, which is read for
	// each request. The default is AWS_SHARED_CREDENTIALS_FILE, and then the
	// variables AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN.
	Credentials string

	// KMSKey is the id of a key with which the store is asked to encrypt each object.
	KMSKey string

	// CloudIdentity asks AWS's metadata or token service for credentials instead.
	CloudIdentity bool

	Environment func(name string) string // if nil, no variable is set
}

func (o *S3Options) variable(name string) string {
	if o.Environment == nil {
		return ""
	}
	return o.Environment(name)
}

func (o *S3Options) credentials() (*credentials.Credentials, error) {
	file, id := cmp.Or(o.Credentials, o.variable("AWS_SHARED_CREDENTIALS_FILE")), o.variable("AWS_ACCESS_KEY_ID")
	switch {
	case o.CloudIdentity:
		return credentials.NewIAM(""), nil
	case file != "":
		profile := cmp.Or(o.variable("AWS_PROFILE"), "default")
		return credentials.New(keyFile{&credentials.FileAWSCredentials{Filename: file, Profile: profile}}), nil
	case id != "":
		return credentials.NewStaticV4(id, o.variable("AWS_SECRET_ACCESS_KEY"), o.variable("AWS_SESSION_TOKEN")), nil
	}
	return nil, errors.New("there are no credentials: name their file, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
}

// keyFile refuses a profile without a key, with which requests would go unsigned.
type keyFile struct {
	*credentials.FileAWSCredentials
}

func (f keyFile) RetrieveWithCredContext(c *credentials.CredContext) (credentials.Value, error) {
	value, err := f.FileAWSCredentials.RetrieveWithCredContext(c)
	if err == nil && value.AccessKeyID == "" {
		err = fmt.Errorf("the profile %s in %s has no aws_access_key_id; for a role, set archive.cloudIdentity", f.Profile, f.Filename)
	}
	return value, err
}

const (
	// maxAnswer has room for a page of 1,000 keys of 1,024 bytes. One with tiny keys takes far more memory.
	maxAnswer = 2 << 20

	// These limit all pages of a listing together.
	maxObjects   = 1_000_000
	maxNameBytes = 192 << 20
)

// limitedTransport limits each answer but an object's content, which Get limits.
type limitedTransport struct{ http.RoundTripper }

func (t limitedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := t.RoundTripper.RoundTrip(r)
	if err == nil && (r.Header.Get("Range") == "" || answer.StatusCode >= http.StatusMultipleChoices) {
		answer.Body = http.MaxBytesReader(nil, answer.Body, maxAnswer)
	}
	return answer, err
}

type s3 struct {
	client         *minio.Core
	bucket, prefix string
	encryption     encrypt.ServerSide // may be nil
}

func openS3(location string, o S3Options) (Store, error) {
	o.Endpoint = cmp.Or(o.Endpoint, o.variable("AWS_ENDPOINT_URL"))
	endpoint, err := url.Parse(cmp.Or(o.Endpoint, "https://s3.amazonaws.com"))
	if err != nil || (endpoint.Scheme != "http" && endpoint.Scheme != "https") || strings.Trim(endpoint.Path, "/") != "" {
		return nil, errors.New("the endpoint is not a URL such as https://s3.example.org:9000")
	}
	// The callers try again, and report the fault meanwhile.
	options := &minio.Options{Secure: endpoint.Scheme == "https", Region: cmp.Or(o.Region, o.variable("AWS_REGION")), MaxRetries: 2}
	if options.Creds, err = o.credentials(); err != nil {
		return nil, err
	}
	if options.Transport, err = minio.DefaultTransport(options.Secure); err != nil {
		return nil, err
	}
	if ca := cmp.Or(o.CA, o.variable("AWS_CA_BUNDLE")); ca != "" {
		authorities, err := tlsfile.Files{CA: ca}.Load()
		if err != nil {
			return nil, err
		}
		options.Transport = tlsfile.NewTransport(http.DefaultTransport.(*http.Transport), authorities)
	}
	options.Transport = limitedTransport{options.Transport}

	s := &s3{}
	s.bucket, s.prefix, _ = strings.Cut(strings.TrimPrefix(location, "s3://"), "/")
	if s.client, err = minio.NewCore(endpoint.Host, options); err != nil {
		return nil, err
	}
	if o.Endpoint != "" { // a dual-stack name would bypass the private DNS of a VPC endpoint
		s.client.SetS3EnableDualstack(strings.Contains(endpoint.Host, ".dualstack."))
	}
	if o.KMSKey != "" {
		s.encryption, err = encrypt.NewSSEKMS(o.KMSKey, nil)
	}
	return s, err
}

func (s *s3) key(name string) string { return path.Join(s.prefix, name) }

// Create does nothing: a missing bucket is an error of each request.
func (s *s3) Create(context.Context) error { return nil }

func (s *s3) Put(ctx context.Context, name string, content []byte) error {
	_, err := s.client.Client.PutObject(ctx, s.bucket, s.key(name), bytes.NewReader(content), int64(len(content)),
		minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true, ServerSideEncryption: s.encryption})
	return s.describe("store", name, err)
}

func (s *s3) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	var options minio.GetObjectOptions
	if length == 0 {
		return nil, nil // HTTP has no empty range
	}
	if err := options.SetRange(offset, offset+length-1); err != nil {
		return nil, s.describe("read", name, err)
	}
	body, _, _, err := s.client.GetObject(ctx, s.bucket, s.key(name), options)
	if minio.ToErrorResponse(err).StatusCode == http.StatusRequestedRangeNotSatisfiable {
		return nil, nil
	}
	if err != nil {
		return nil, s.describe("read", name, err)
	}
	defer body.Close()
	content, err := io.ReadAll(io.LimitReader(body, length))
	return content, s.describe("read", name, err)
}

func (s *s3) List(ctx context.Context, folder string) (objects []Object, _ error) {
	nameBytes := 0
	for o := range s.client.ListObjectsIter(ctx, s.bucket, minio.ListObjectsOptions{Prefix: s.key(folder) + "/"}) {
		if o.Err != nil {
			return nil, s.describe("list", folder, o.Err)
		}
		name := folder + "/" + path.Base(o.Key)
		if nameBytes += len(name); nameBytes > maxNameBytes || len(objects) == maxObjects {
			return nil, s.describe("list", folder, fmt.Errorf("it has more than %d objects, or %d MiB of names", maxObjects, maxNameBytes>>20))
		}
		objects = append(objects, Object{Name: name, Size: o.Size})
	}
	return objects, s.describe("list", folder, ctx.Err()) // the iterator ends in silence then
}

func (s *s3) Delete(ctx context.Context, name string) error {
	return unlessMissing(s.describe("remove", name, s.client.RemoveObject(ctx, s.bucket, s.key(name), minio.RemoveObjectOptions{})))
}

func (s *s3) describe(action, name string, err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		err = fmt.Errorf("the answer has more than %d MiB", maxAnswer>>20)
	}
	switch code := minio.ToErrorResponse(err).Code; {
	case code == minio.NoSuchKey:
		err = fs.ErrNotExist
	case code == "InvalidObjectState":
		err = ErrCold
	case code == "PermanentRedirect", code == "AuthorizationHeaderMalformed":
		err = fmt.Errorf("%w; set archive.region to the region of the bucket", err)
	case errors.Is(err, fs.ErrNotExist):
		err = errors.New(err.Error()) // a local file is missing, such as that of the credentials, and not the object
	}
	return fmt.Errorf("%s s3://%s/%s: %w", action, s.bucket, s.key(name), err)
}
