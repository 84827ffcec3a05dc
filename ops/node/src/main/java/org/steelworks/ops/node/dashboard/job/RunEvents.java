package org.steelworks.ops.node.dashboard.job;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.io.LruMap;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.dashboard.page.JobFolder;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.EventTone;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.run.curves.MetricsTail;
import org.steelworks.ops.run.files.ReasonJson;

/**
 * Collects a run's events: recent ones from the status board, and older ones from its {@code events.jsonl}. Each file is
 * read once, and then followed. Thread-safe.
 */
public final class RunEvents {
    private static final int MAX_RUNS = 32;

    /** The limit for notable events, and again for routine ones. */
    private static final int MAX_EVENTS = 200;

    private static final Pattern TYPE = Pattern.compile("\"type\": ?\"(\\w+)\"");

    private final Map<String, Followed> files = Collections.synchronizedMap(new LruMap<>(MAX_RUNS));

    /** The newest lines of one file. They are parsed only if they are still among the newest when a page needs them. */
    private static final class Followed {
        private final MetricsTail tail;
        private final Deque<String> notable = new ArrayDeque<>();
        private final Deque<String> routine = new ArrayDeque<>();

        Followed(Path file) {
            tail = new MetricsTail(file);
        }

        synchronized List<String> lines() throws IOException {
            tail.readLines(() -> Stream.of(notable, routine).forEach(Deque::clear), line -> {
                Matcher type = TYPE.matcher(line);
                Deque<String> lines = type.find() && EventTone.isNotable(type.group(1)) ? notable : routine;
                lines.addFirst(line);
                if (lines.size() > MAX_EVENTS) {
                    lines.removeLast();
                }
            });
            return Stream.concat(notable.stream(), routine.stream())
                    .map(line -> new String(line.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8))
                    .toList();
        }
    }

    /** Returns the events, newest first. Blocks on disk I/O. */
    public List<RunEvent> of(JobView job, ClusterSnapshot snapshot) {
        return of(job, snapshot, UnaryOperator.identity());
    }

    /** Like {@link #of}, for a caller who may not read the job's data. The snapshot must be that caller's too. */
    public List<RunEvent> withoutFreeText(JobView job, ClusterSnapshot snapshot) {
        return of(job, snapshot, RunEvent::withoutFreeText);
    }

    private List<RunEvent> of(JobView job, ClusterSnapshot snapshot, UnaryOperator<RunEvent> shown) {
        String id = job.id().value();
        List<RunEvent> events = new ArrayList<>(snapshot.events().stream()
                .filter(event -> id.equals(event.job()))
                .toList());
        Map<String, Integer> onBoard = new HashMap<>();
        events.forEach(event -> onBoard.merge(untimed(event), 1, Integer::sum));
        for (String line : JobFolder.read(job, List.<String>of(), this::lines)) {
            RunEvent event = parse(line, id);
            if (event != null && onBoard.merge(untimed(shown.apply(event)), -1, Integer::sum) < 0) {
                events.add(shown.apply(event));
            }
        }
        events.sort(Comparator.comparingLong(RunEvent::timeMs).reversed());
        return events;
    }

    /** A link counts as a missing file, because the job's owner may have made it. */
    private List<String> lines(Path run) throws IOException {
        Path file = run.resolve("events.jsonl");
        return Files.isSymbolicLink(file)
                ? List.of()
                : files.computeIfAbsent(run.toString(), key -> new Followed(file))
                        .lines();
    }

    /** The board and the file take the time of an event separately. */
    private static String untimed(RunEvent event) {
        return event.type() + " " + event.reason().english();
    }

    /** Parses a line. Returns null for a blank line, and an event with the raw text for a malformed one. */
    private static @Nullable RunEvent parse(String line, String job) {
        if (line.isBlank()) {
            return null;
        }
        try {
            JsonNode node = JSON.readTree(line);
            return new RunEvent(
                    time(node.path("time")),
                    job,
                    node.path("type").asText("?"),
                    node.path("generation").isIntegralNumber()
                            ? node.path("generation").longValue()
                            : null,
                    node.path("worker").isTextual() ? node.path("worker").textValue() : null,
                    node.path("step").asLong(-1) >= 0 ? (Long) node.path("step").longValue() : null,
                    ReasonJson.read(node),
                    node.path("recovery_seconds").isNumber()
                            ? node.path("recovery_seconds").doubleValue()
                            : null);
        } catch (IOException | DateTimeParseException e) {
            return new RunEvent(0, job, "?", null, null, null, Reason.plain(line), null);
        }
    }

    private static long time(JsonNode time) {
        return time.isNumber() ? time.longValue() : Instant.parse(time.asText()).toEpochMilli();
    }
}
