package org.steelworks.text.chat.template.value;

import java.util.Map;

/** Jinja's {@code namespace()} object, which lets values set in a loop outlive the loop. */
public record Namespace(Map<Object, Object> fields) {}
