// SPDX-License-Identifier: Apache-2.0

// Writes a disk image from a web server to a file: go run . URL FILE
package main

// #cgo pkg-config: libdecant
// #include <decant/decant.h>
// #include <decant/fill.h>
// #include <stdlib.h>
// extern bool keepGoing(void *, struct dc_fill_progress *);
import "C"

import (
	"context"
	"errors"
	"log"
	"os"
	"os/signal"
	"runtime/cgo"
	"syscall"
	"unsafe"
)

//export keepGoing
func keepGoing(arg unsafe.Pointer, p *C.struct_dc_fill_progress) C.bool {
	log.Printf("%d of %d bytes read", p.pulled, p.total)
	return (*cgo.Handle)(arg).Value().(context.Context).Err() == nil
}

// fill returns when the file is complete or ctx is cancelled. It is safe for concurrent use.
func fill(ctx context.Context, url, path string) error {
	spec := C.struct_dc_fill_spec{target: C.DC_TARGET_FILE, target_path: C.CString(path)}
	spec.source = C.struct_dc_source_spec{kind: C.DC_SOURCE_HTTP, url: C.CString(url)}
	defer C.free(unsafe.Pointer(spec.target_path))
	defer C.free(unsafe.Pointer(spec.source.url))
	handle := cgo.NewHandle(ctx)
	defer handle.Delete()

	var err C.struct_dc_err
	if C.dc_fill_run(&spec, C.dc_fill_callback(C.keepGoing), unsafe.Pointer(&handle), &err) != 0 {
		return errors.New(C.GoString(C.dc_err_reason(err.kind)) + ": " + C.GoString(&err.msg[0]))
	}
	return nil
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: fill URL FILE")
	}
	signal.Ignore(syscall.SIGPIPE) // Go does not handle it on the library's threads.
	if err := new(C.struct_dc_err); C.dc_init(err) != 0 {
		log.Fatal(C.GoString(&err.msg[0]))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := fill(ctx, os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}
