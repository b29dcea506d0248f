module decant.dev/examples/fill

go 1.27
