#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Checks that controllers destroy data only through populator/runtime/storage/destroy.h (invariant I20).
. "${BASH_SOURCE[0]%/*}/lib.sh"

# The API client and the controller framework only forward requests, and the CLI acts for its user.
mapfile -t files < <(sources '*.c' | grep '^populator/' |
    grep -vE '^populator/(kube/|cli/|runtime/frame/|runtime/storage/destroy\.c)')
awk '
    function complain(text) {
        print FILENAME ":" FNR ": " text "; pass the evidence to runtime/storage/destroy.h"
        bad = 1
    }

    # Deleting a kind that is not a constant requires this comment, which applies until the end of the function.
    /Holds no data: / { exempt = 1 }
    /^\}/ { exempt = 0 }
    /dc_delete\([^,]*, DC_KUBE_(PV|PVC|[A-Z]*SNAPSHOT(CONTENT)?|DATAVOLUME|NAMESPACE),/ {
        complain("deletes an object that holds data")
    }
    !exempt && (/dc_delete\(/ && !/dc_delete\([^,]*, DC_KUBE_/ || /DC_KUBE_DELETE([^A-Z_]|$)/) {
        complain("deletes an object of any kind without a comment \"Holds no data: ...\"")
    }
    /"persistentVolumeReclaimPolicy"/ && !/"persistentVolumeReclaimPolicy", "Retain"/ {
        complain("sets a reclaim policy")
    }
    END { exit bad }' "${files[@]}" /dev/null
