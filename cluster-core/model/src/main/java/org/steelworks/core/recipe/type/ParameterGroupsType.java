package org.steelworks.core.recipe.type;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.core.recipe.yaml.YamlValue;
import org.steelworks.core.spec.ParameterGroup;

/** The value type of {@code train.optimizer.groups}. */
public record ParameterGroupsType() implements ValueType {
    private static final String MATCH = "match";
    private static final String LR_SCALE = "lr_scale";
    private static final ListTypes.Names PATTERNS = new ListTypes.Names();
    private static final ScalarTypes.Decimal SCALE = new ScalarTypes.Decimal(0, false, Double.POSITIVE_INFINITY);

    /** Every pattern is compared with every parameter, and is sent to every worker. */
    private static final int MAX_PATTERNS = 256;

    private static final int MAX_PATTERN_LENGTH = 128;

    @Override
    public Object read(YamlValue value, Path folder) throws InvalidValueException {
        List<ParameterGroup> groups = new ArrayList<>();
        for (YamlValue element : ValueType.items(value)) {
            groups.add(group(element, folder));
        }
        if (groups.stream().mapToInt(group -> group.patterns().size()).sum() > MAX_PATTERNS) {
            throw new InvalidValueException(value.location(), "has more than " + MAX_PATTERNS + " patterns");
        }
        return groups;
    }

    private static ParameterGroup group(YamlValue element, Path folder) throws InvalidValueException {
        if (!(element instanceof YamlValue.Mapping entry)
                || !entry.fields().keySet().equals(Set.of(MATCH, LR_SCALE))) {
            throw new InvalidValueException(element.location(), "has an element that is " + element.describe());
        }
        List<?> names = (List<?>)
                PATTERNS.read(Objects.requireNonNull(entry.fields().get(MATCH)).value(), folder);
        List<String> patterns = names.stream().map(String.class::cast).toList();
        if (patterns.stream().anyMatch(pattern -> pattern.length() > MAX_PATTERN_LENGTH)) {
            throw new InvalidValueException(
                    element.location(), "has a pattern of more than " + MAX_PATTERN_LENGTH + " characters");
        }
        return new ParameterGroup(patterns, (double)
                SCALE.read(Objects.requireNonNull(entry.fields().get(LR_SCALE)).value(), folder));
    }

    @Override
    public String describeAllowed() {
        return "a list of {match: a pattern or a list of patterns, lr_scale: number of at least 0}";
    }

    @Override
    public String write(Object value) {
        List<?> groups = (List<?>) value;
        return groups.stream()
                .map(ParameterGroup.class::cast)
                .map(group -> "{match: " + PATTERNS.write(group.patterns()) + ", lr_scale: " + group.lrScale() + "}")
                .collect(Collectors.joining(", ", "[", "]"));
    }

    @Override
    public ObjectNode schema() {
        ObjectNode entry = ValueType.schemaOfType("object").put("additionalProperties", false);
        entry.putArray("required").add(MATCH).add(LR_SCALE);
        ObjectNode properties = entry.putObject("properties");
        properties.set(MATCH, PATTERNS.schema());
        properties.set(LR_SCALE, SCALE.schema());
        return ValueType.schemaOfType("array").set("items", entry);
    }
}
