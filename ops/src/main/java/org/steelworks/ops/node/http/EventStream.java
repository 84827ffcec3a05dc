package org.steelworks.ops.node.http;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.headers.Connection;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.stream.BufferOverflowException;
import org.apache.pekko.stream.ThrottleMode;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.steelworks.ops.node.status.StatusChange;

/**
 * Server-sent events: each with an id that a reader names in {@code Last-Event-ID} to go on behind it, and a comment
 * line every 15 s so that neither side takes silence for death.
 */
final class EventStream {
    static final Duration HEARTBEAT = Duration.ofSeconds(15);

    private static final int READS_PER_SECOND = 100;

    private static final ByteString BEAT = ByteString.fromString(": still here\n\n");
    private static final ByteString TOO_SLOW =
            ByteString.fromString(": too many events were missed, request the state again\n\n");
    private static final ByteString OPENING = ByteString.fromString("retry: 1000\n\n");
    private static final ContentType TYPE = MediaTypes.TEXT_EVENT_STREAM.toContentType();

    /** All that ends a line for a reader of events; a lone carriage return does, too. */
    private static final Pattern LINE_END = Pattern.compile("\r\n|\r|\n");

    /** One event; {@code data} may have several lines. */
    record Event(long id, String type, String data) {
        ByteString bytes() {
            StringBuilder out = new StringBuilder();
            out.append("id: ").append(id).append("\nevent: ").append(type).append('\n');
            for (String line : LINE_END.split(data, -1)) {
                out.append("data: ").append(line).append('\n');
            }
            return ByteString.fromArray(out.append('\n').toString().getBytes(StandardCharsets.UTF_8));
        }
    }

    private EventStream() {}

    static HttpResponse of(Source<Event, NotUsed> events) {
        Source<ByteString, NotUsed> bytes = Source.single(OPENING)
                .concat(events.map(Event::bytes))
                .recover(BufferOverflowException.class, () -> TOO_SLOW)
                .keepAlive(HEARTBEAT, () -> BEAT);
        // closed at its end: a reader that does not even read that is cut off after steel.http.idle-timeout
        return HttpResponse.create()
                .withEntity(HttpEntities.createChunked(TYPE, bytes))
                .addHeader(Connection.create("close"))
                .addHeader(RawHeader.create("Cache-Control", "no-store"));
    }

    /**
     * For readers who read everything again at a change: one event for all changes within {@code every}, without data. The
     * more of them there are, the less often each is told, so that all of them together read {@link #READS_PER_SECOND} times
     * a second at most: what they read is made on a machine that may train. One who does not read holds one event.
     *
     * @param readers how many there are now
     */
    static Source<Event, NotUsed> merged(Source<StatusChange, NotUsed> changes, Duration every, AtomicInteger readers) {
        int millis = Math.toIntExact(every.toMillis());
        return changes.conflate((older, newer) -> newer)
                .throttle(millis, every, millis, change -> pause(millis, readers.get()), ThrottleMode.shaping())
                .map(change -> new Event(change.id(), "changed", ""))
                .watchTermination((none, end) -> {
                    readers.incrementAndGet();
                    var unused = end.whenComplete((done, failure) -> readers.decrementAndGet());
                    return none;
                });
    }

    /** Milliseconds between two events for one of so many readers. */
    static int pause(int asked, int readers) {
        return Math.max(asked, readers * 1000 / READS_PER_SECOND);
    }

    /** The id behind which a reader goes on, {@code fallback} where it names none. */
    static long after(Call call, long fallback) {
        return call.header("Last-Event-ID")
                .filter(text -> text.matches("[0-9]{1,18}"))
                .map(Long::parseLong)
                .orElse(fallback);
    }
}
