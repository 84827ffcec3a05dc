package org.steelworks.ops.cli.model;

import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.Thinking;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The option {@code --thinking}. */
public final class ThinkingOption {
    @Option(
            names = "--thinking",
            paramLabel = "MODE",
            converter = ModeConverter.class,
            description = "on or off: whether a reasoning model is prompted to think before it answers (default: as"
                    + " it was fine-tuned, or as its chat template decides).")
    private Thinking thinking = Thinking.AUTO;

    static final class ModeConverter implements ITypeConverter<Thinking> {
        @Override
        public Thinking convert(String text) {
            return Keyed.find(Thinking.class, text)
                    .orElseThrow(() -> new TypeConversionException("'" + text + "' is not a mode: give on or off"));
        }
    }

    public Thinking mode() {
        return thinking;
    }
}
