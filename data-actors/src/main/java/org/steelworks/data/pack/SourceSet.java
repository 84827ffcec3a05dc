package org.steelworks.data.pack;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;
import org.steelworks.data.read.format.FieldRule;

/** The datasets of Steel-LLM's packing step. Each determines the shard names and the text fields. */
public enum SourceSet {
    CHAT(FieldRule.TEXT),
    SKY(FieldRule.TEXT),
    STARCODE(FieldRule.TEXT),
    WANJUAN_ZH(FieldRule.WANJUAN),
    WANJUAN_EN(FieldRule.WANJUAN);

    private final FieldRule fields;

    SourceSet(FieldRule fields) {
        this.fields = fields;
    }

    /** The fields that hold a row's text. */
    public FieldRule fields() {
        return fields;
    }

    /** The name that shard files begin with. */
    public String prefix() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Looks up a dataset by its name in Steel-LLM. */
    public static SourceSet of(String name) {
        for (SourceSet set : values()) {
            if (set.prefix().equals(name)) {
                return set;
            }
        }
        throw new IllegalArgumentException("there is no data set '" + name + "'; known are "
                + Arrays.stream(values()).map(SourceSet::prefix).collect(Collectors.joining(", ")));
    }
}
