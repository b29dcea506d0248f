// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/base64"
	"reflect"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"
)

// Amazon's continuation tokens are Base64, and its documentation shows version IDs with "+" and "/".
// Versity uses keys, ULIDs and UUIDs, which hide mistakes in escaping and signing a query.
// opaqueIDStore adds these characters to every token, version ID and upload ID.
type opaqueIDStore struct{ backend.Backend }

const (
	idPrefix = "3/Lq+mSp"
	idSuffix = "+Xd/Hw=="
)

func wrapID(id string) string {
	if id == "" || id == "null" {
		return id
	}
	return idPrefix + id + idSuffix
}

// A bare ID is accepted too. Test scripts send those, because some versions of curl sign a "+" wrongly.
func unwrapID(id string) string {
	return strings.TrimSuffix(strings.TrimPrefix(id, idPrefix), idSuffix)
}

// convertIDs converts every version ID and upload ID in a request or response.
func convertIDs(value reflect.Value, convert func(string) string) {
	switch value.Kind() {
	case reflect.Pointer:
		convertIDs(value.Elem(), convert)
	case reflect.Slice:
		for i := range value.Len() {
			convertIDs(value.Index(i), convert)
		}
	case reflect.Struct:
		for i := range value.NumField() {
			field, name := value.Field(i), strings.ToLower(value.Type().Field(i).Name)
			switch {
			case !field.CanSet():
			case !strings.Contains(name, "versionid") && !strings.Contains(name, "uploadid"):
				convertIDs(field, convert)
			case field.Kind() == reflect.String:
				field.SetString(convert(field.String()))
			case !field.IsNil():
				id := convert(field.Elem().String())
				field.Set(reflect.ValueOf(&id))
			}
		}
	}
}

func forward[In, Out any](ctx context.Context, in In, call func(context.Context, In) (Out, error)) (Out, error) {
	convertIDs(reflect.ValueOf(&in), unwrapID)
	out, err := call(ctx, in)
	convertIDs(reflect.ValueOf(&out), wrapID)
	return out, err
}

func (s opaqueIDStore) ListObjectsV2(ctx context.Context, in *s3.ListObjectsV2Input) (s3response.ListObjectsV2Result, error) {
	token := backend.GetStringFromPtr(in.ContinuationToken)
	key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(token, idPrefix))
	if err != nil {
		return s3response.ListObjectsV2Result{}, s3err.GetAPIError(s3err.ErrInvalidRequest)
	}
	in.ContinuationToken = new(string(key))
	out, err := s.Backend.ListObjectsV2(ctx, in)
	out.ContinuationToken = backend.GetPtrFromString(token)
	if next := backend.GetStringFromPtr(out.NextContinuationToken); next != "" {
		out.NextContinuationToken = new(idPrefix + base64.StdEncoding.EncodeToString([]byte(next)))
	}
	return out, err
}

func (s opaqueIDStore) CompleteMultipartUpload(ctx context.Context, in *s3.CompleteMultipartUploadInput) (s3response.CompleteMultipartUploadResult, string, error) {
	convertIDs(reflect.ValueOf(in), unwrapID)
	out, version, err := s.Backend.CompleteMultipartUpload(ctx, in)
	return out, wrapID(version), err
}

func (s opaqueIDStore) AbortMultipartUpload(ctx context.Context, in *s3.AbortMultipartUploadInput) error {
	convertIDs(reflect.ValueOf(in), unwrapID)
	return s.Backend.AbortMultipartUpload(ctx, in)
}

func (s opaqueIDStore) CreateMultipartUpload(ctx context.Context, in s3response.CreateMultipartUploadInput) (s3response.InitiateMultipartUploadResult, error) {
	return forward(ctx, in, s.Backend.CreateMultipartUpload)
}

func (s opaqueIDStore) ListMultipartUploads(ctx context.Context, in *s3.ListMultipartUploadsInput) (s3response.ListMultipartUploadsResult, error) {
	return forward(ctx, in, s.Backend.ListMultipartUploads)
}

func (s opaqueIDStore) ListParts(ctx context.Context, in *s3.ListPartsInput) (s3response.ListPartsResult, error) {
	return forward(ctx, in, s.Backend.ListParts)
}

func (s opaqueIDStore) UploadPart(ctx context.Context, in *s3.UploadPartInput) (*s3.UploadPartOutput, error) {
	return forward(ctx, in, s.Backend.UploadPart)
}

func (s opaqueIDStore) PutObject(ctx context.Context, in s3response.PutObjectInput) (s3response.PutObjectOutput, error) {
	return forward(ctx, in, s.Backend.PutObject)
}

func (s opaqueIDStore) HeadObject(ctx context.Context, in *s3.HeadObjectInput) (*s3.HeadObjectOutput, error) {
	return forward(ctx, in, s.Backend.HeadObject)
}

func (s opaqueIDStore) GetObject(ctx context.Context, in *s3.GetObjectInput) (*s3.GetObjectOutput, error) {
	return forward(ctx, in, s.Backend.GetObject)
}

func (s opaqueIDStore) GetObjectAttributes(ctx context.Context, in *s3.GetObjectAttributesInput) (s3response.GetObjectAttributesResponse, error) {
	return forward(ctx, in, s.Backend.GetObjectAttributes)
}

func (s opaqueIDStore) DeleteObject(ctx context.Context, in *s3.DeleteObjectInput) (*s3.DeleteObjectOutput, error) {
	return forward(ctx, in, s.Backend.DeleteObject)
}

func (s opaqueIDStore) ListObjectVersions(ctx context.Context, in *s3.ListObjectVersionsInput) (s3response.ListVersionsResult, error) {
	return forward(ctx, in, s.Backend.ListObjectVersions)
}

func (s opaqueIDStore) PutObjectRetention(ctx context.Context, bucket, key, version string, retention []byte) error {
	return s.Backend.PutObjectRetention(ctx, bucket, key, unwrapID(version), retention)
}

func (s opaqueIDStore) GetObjectRetention(ctx context.Context, bucket, key, version string) ([]byte, error) {
	return s.Backend.GetObjectRetention(ctx, bucket, key, unwrapID(version))
}

func (s opaqueIDStore) PutObjectLegalHold(ctx context.Context, bucket, key, version string, on bool) error {
	return s.Backend.PutObjectLegalHold(ctx, bucket, key, unwrapID(version), on)
}

func (s opaqueIDStore) GetObjectLegalHold(ctx context.Context, bucket, key, version string) (*bool, error) {
	return s.Backend.GetObjectLegalHold(ctx, bucket, key, unwrapID(version))
}
