package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.steelworks.ops.cli.console.TimeSpan;
import org.steelworks.ops.platform.machine.ByteSize;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** {@code steel usage}. */
@Command(
        name = "usage",
        description = "Show each owner's worker-hours in a period, and the disk space that their jobs take now.",
        mixinStandardHelpOptions = true)
public final class UsageCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster;

    @Option(
            names = "--since",
            paramLabel = "TIME",
            converter = TimeConverter.class,
            description =
                    "Start of the period: a date such as 2026-12-01, or a time ago such as 7d (default: 30 days before its end).")
    private Instant since;

    @Option(
            names = "--until",
            paramLabel = "TIME",
            converter = TimeConverter.class,
            description = "End of the period; a date means the start of that day (default: now).")
    private Instant until;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        JsonNode usage = cluster.client()
                .get("/api/v1/usage?" + (since == null ? "" : "since=" + since + "&")
                        + (until == null ? "" : "until=" + until));
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(usage.toPrettyString());
            return 0;
        }
        spec.commandLine()
                .getErr()
                .println("From " + usage.path("since").asText() + " to "
                        + usage.path("until").asText());
        ClusterTable table = new ClusterTable("OWNER", "WORKER-HOURS", "DISK");
        usage.path("owners")
                .forEach(owner -> table.row(
                        ClusterTable.text(owner, "owner"),
                        String.format(
                                Locale.ROOT, "%.2f", owner.path("worker_hours").asDouble()),
                        ByteSize.format(owner.path("disk_bytes").asLong())));
        table.print(out);
        return 0;
    }

    static final class TimeConverter implements ITypeConverter<Instant> {
        @Override
        public Instant convert(String text) {
            if (!text.contains("-")) {
                return Instant.now()
                        .minusMillis(new TimeSpan.Converter().convert(text).millis());
            }
            try {
                return text.contains("T")
                        ? Instant.parse(text)
                        : LocalDate.parse(text)
                                .atStartOfDay(ZoneId.systemDefault())
                                .toInstant();
            } catch (DateTimeException e) {
                throw new TypeConversionException(
                        "'" + text + "' is not a time: write one such as 2026-12-01, 2026-12-01T08:00:00Z or 7d");
            }
        }
    }
}
