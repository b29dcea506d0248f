// SPDX-License-Identifier: Apache-2.0
/* store/test_xml.c - what stores and descriptors may write, and what a hostile server may. */
#include "base/num.h"
#include "lib/test.h"
#include "xml/xml.h"

TEST(reads_every_way_to_write_a_text)
{
    DC_AUTO(dc_xml_done)
    struct dc_xml xml =
        dc_xml_parse("<?xml version='1.0'?><s:List xmlns:s='urn:s'><!-- <Key>no</Key> -->"
                     "<Owner><Key>deeper</Key></Owner>"
                     "<s:Key s:id='&lt;'>a&#x26;&#228;<![CDATA[</Key>]]></s:Key></s:List>");

    assert_true(xml.is_whole && dc_xml_is(xml.root, "List"));
    assert_string_equal(dc_xml_text(xml.root, "Key"), "a&ä</Key>");
    assert_string_equal(dc_xml_text(dc_xml_child(xml.root, "Key"), "@id"), "<");
    assert_null(dc_xml_next(dc_xml_child(xml.root, "Key")));
}

TEST(takes_no_broken_document_for_whole)
{
    static const char *const texts[] = {"", "<a><b>1</b>", "<a></b>", "<a>&nothing;</a>",
                                        "<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>"};

    for (size_t i = 0; i < DC_LEN(texts); i++) {
        DC_AUTO(dc_xml_done) struct dc_xml xml = dc_xml_parse(texts[i]);

        assert_false(xml.is_whole);
    }
}

TEST(very_deep_nesting_is_handled_safely)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);

    for (int i = 0; i < 200000; i++)
        assert_true(dc_buf_adds(&text, "<a>"));
    DC_AUTO(dc_xml_done) struct dc_xml xml = dc_xml_parse(text.data);
    assert_false(xml.is_whole);
    assert_string_equal(dc_xml_text_below(xml.root, "b"), "");
}
