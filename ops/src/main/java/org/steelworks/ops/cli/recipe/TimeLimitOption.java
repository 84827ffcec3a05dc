package org.steelworks.ops.cli.recipe;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.ops.cli.console.TimeSpan;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The {@code --time-limit} option of a job. */
public final class TimeLimitOption {
    public static final String FIELD = "time_limit_seconds";

    @Option(
            names = "--time-limit",
            paramLabel = "TIME",
            converter = Converter.class,
            description = "Save and stop the job after this much running time in all, such as 2h, 90m or 3d. Time in"
                    + " the queue does not count (default: a resumed job's own limit, or else the token's maximum).")
    private TimeSpan limit;

    public boolean isGiven() {
        return limit != null;
    }

    public void addTo(ObjectNode request) {
        if (limit != null) {
            request.put(FIELD, limit.seconds());
        }
    }

    /** Refuses a limit of zero before anything is uploaded. */
    public static final class Converter implements ITypeConverter<TimeSpan> {
        @Override
        public TimeSpan convert(String text) {
            TimeSpan span = new TimeSpan.Converter().convert(text);
            if (span.seconds() == 0) {
                throw new TypeConversionException("'" + text + "' leaves no time: give 1s or more");
            }
            return span;
        }
    }
}
