package org.steelworks.text.chat.template.value;

import java.util.Map;

/** Keeps what a loop finds for the time behind it. */
public record Namespace(Map<Object, Object> fields) {}
