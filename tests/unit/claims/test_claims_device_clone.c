// SPDX-License-Identifier: Apache-2.0
/* unit/claims/test_claims_device_clone.c - the clone that a worker pod reads in place of a user's device. */
#include "shared/volumes/device_clone.h"

#include "base/time/clock.h"
#include "lib/test.h"
#include "observe/clone.h"
#include "observe/snapshot.h"
#include "observe_fixture.h"
#include "shared/volumes/new_pv_binding.h"

#define CREATED "2026-01-01T00:00:00Z"

static const char second_claim[] =
    "{'metadata':{'namespace':'hidden','name':'source-u-1','uid':'t-1','creationTimestamp':"
    "'" CREATED
    "'},'spec':{'resources':{'requests':{'storage':'2Gi'}}},'status':{'phase':'Bound'}}";
static const char awaited[] =
    "{'metadata':{'namespace':'hidden','name':'device-t-1','uid':'d-1','resourceVersion':'1',"
    "'annotations':{'pv.kubernetes.io/bind-completed':'not yet'}}}";

struct fixture {
    struct observe_world *w;
    json_t *claim, *volume;
    struct dc_device_clone_spec spec;
};

static int setup(void **state)
{
    static struct fixture f;

    observe_setup(state);
    f = (struct fixture){.w = *state,
                         .claim = observe_parse(second_claim),
                         .volume = observe_parse(observed_volume)};
    f.spec =
        (struct dc_device_clone_spec){.view = f.w->view, .claim = f.claim, .volume = f.volume};
    observed_fill(f.w);
    *state = &f;
    return dc_clock_parse(CREATED, &f.w->view->wall_ms) ? 0 : -1;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    json_decref(f->claim);
    json_decref(f->volume);
    *state = f->w;
    return observe_teardown(state);
}

TEST_WITH(a_device_clone_is_created_and_awaited_step_by_step, setup, teardown)
{
    struct fixture *f = *state;
    char name[DC_DEVICE_CLONE_NAME_SIZE];
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};

    assert_int_equal(dc_device_clone_next(&f->spec), DC_DEVICE_CLONE_CREATE);
    dc_device_clone_advance(&f->spec, &out);
    const json_t *clone = out.requests[0].body;
    assert_string_equal(dc_json_str(clone, "spec.dataSource.name"), "source-u-1");
    assert_string_equal(dc_json_annotation(clone, DC_ANNOTATION_SELECTED_NODE), "node-1");
    assert_non_null(dc_json_find(dc_json_at(clone, "metadata.ownerReferences"), "uid", "t-1"));
    assert_true(dc_new_volume_is_awaited(clone));

    observe_put(f->w, DC_KUBE_PVC, awaited);
    assert_int_equal(dc_device_clone_next(&f->spec), DC_DEVICE_CLONE_WAIT);
    observe_put(
        f->w, DC_KUBE_PV,
        "{'metadata':{'name':'c','uid':'c','resourceVersion':'1','annotations':{"
        "'pv.kubernetes.io/provisioned-by':'csi.example'}},'spec':{'claimRef':{'uid':'d-1'}}}");
    assert_int_equal(dc_device_clone_next(&f->spec), DC_DEVICE_CLONE_BIND);
    dc_device_clone_advance(&f->spec, &out);
    assert_int_equal(out.requests[1].verb, DC_KUBE_JSON_PATCH);
    assert_string_equal(out.requests[1].ref.name, "device-t-1");

    observe_put(
        f->w, DC_KUBE_PVC,
        "{'metadata':{'namespace':'hidden','name':'device-t-1','uid':'d-1','resourceVersion':"
        "'2'},'spec':{'volumeName':'c'},'status':{'phase':'Bound'}}");
    assert_string_equal(dc_device_clone_choose(&f->spec, name), "device-t-1");

    /* A PV that was not provisioned for the clone has other data. */
    observe_put(f->w, DC_KUBE_PV,
                "{'metadata':{'name':'c','uid':'c','resourceVersion':'2'},'spec'"
                ":{'claimRef':{'uid':'d-1'}}}");
    assert_string_equal(dc_device_clone_choose(&f->spec, name), "source-u-1");
}

TEST_WITH(only_a_block_volume_needs_a_device_clone, setup, teardown)
{
    struct fixture *f = *state;
    json_t *csi = dc_json_at(f->volume, "spec.csi");

    json_object_set_new(csi, "driver", json_string("ebs.csi.aws.com"));
    assert_int_equal(dc_device_clone_next(&f->spec), DC_DEVICE_CLONE_REFUSED); /* no class */
    json_object_set_new(csi, "driver", json_string("rook-ceph.rbd.csi.ceph.com"));
    assert_int_equal(dc_device_clone_next(&f->spec), DC_DEVICE_CLONE_REFUSED); /* no class */
    json_object_set_new(json_object_get(f->volume, "spec"), "volumeMode",
                        json_string("Filesystem"));
    assert_int_equal(dc_device_clone_next(&f->spec), DC_DEVICE_CLONE_NONE);
}

TEST_WITH(a_device_clone_that_cannot_be_provisioned_is_given_up, setup, teardown)
{
    struct fixture *f = *state;

    observe_put(f->w, DC_KUBE_PVC, awaited);
    observe_put(f->w, DC_KUBE_EVENT,
                "{'metadata':{'namespace':'hidden','name':'e','uid':'e','resourceVersion':'1'},"
                "'count':4,"
                "'reason':'ProvisioningFailed','involvedObject':{'uid':'d-1'}}");
    assert_int_equal(dc_device_clone_next(&f->spec), DC_DEVICE_CLONE_WAIT);
    f->w->view->wall_ms += 3600000;
    assert_int_equal(dc_device_clone_next(&f->spec), DC_DEVICE_CLONE_REFUSED);
    f->w->view->wall_ms -= 3600000;
    observe_put(f->w, DC_KUBE_EVENT,
                "{'metadata':{'namespace':'hidden','name':'f','uid':'f','resourceVersion':'1'},"
                "'reason':'ProvisioningFailed','involvedObject':{'uid':'d-1'}}");
    assert_int_equal(dc_device_clone_next(&f->spec), DC_DEVICE_CLONE_REFUSED);
}
