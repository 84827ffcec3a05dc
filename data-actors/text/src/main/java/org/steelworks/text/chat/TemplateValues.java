package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.steelworks.text.chat.template.value.MarkedText;

/** JSON of a conversation as values of a chat template; texts and keys know who brought them. */
record TemplateValues(Function<String, MarkedText> texts, Function<String, MarkedText> keys) {

    /** Null for null. */
    Object of(JsonNode value) {
        if (value == null || value.isNull()) {
            return null;
        }
        if (value.isObject()) {
            Map<MarkedText, Object> fields = new LinkedHashMap<>();
            value.fields().forEachRemaining(field -> fields.put(keys.apply(field.getKey()), of(field.getValue())));
            return fields;
        }
        if (value.isArray()) {
            List<Object> elements = new ArrayList<>();
            value.forEach(element -> elements.add(of(element)));
            return elements;
        }
        if (value.isBoolean()) {
            return value.booleanValue();
        }
        if (value.isNumber()) {
            return value.canConvertToLong() && value.isIntegralNumber()
                    ? (Object) value.longValue()
                    : (Object) value.doubleValue();
        }
        return texts.apply(value.asText());
    }

    /** As clients of OpenAI's write them. */
    List<Object> of(List<ToolCall> calls) {
        List<Object> all = new ArrayList<>();
        for (ToolCall call : calls) {
            Map<String, Object> function = new LinkedHashMap<>();
            function.put("name", texts.apply(call.name()));
            function.put("arguments", of(call.arguments()));
            Map<String, Object> fields = new LinkedHashMap<>();
            if (!call.id().isEmpty()) {
                fields.put("id", texts.apply(call.id()));
            }
            fields.put("type", "function");
            fields.put("function", function);
            all.add(fields);
        }
        return all;
    }
}
