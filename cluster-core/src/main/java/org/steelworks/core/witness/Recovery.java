package org.steelworks.core.witness;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * What was found when the database had gone back: what was recovered, and what may be missing. The journal stores it, so
 * fields may only be added.
 *
 * @param foundMs when the first sign was found
 * @param updatedMs when the last sign was found
 * @param knownUntilMs the time of the newest change that any copy had, or 0 if no copy of the journal was newer
 */
public record Recovery(long foundMs, long updatedMs, long knownUntilMs, List<Part> parts) {
    /** Signs that follow each other within this time belong to one incident. */
    private static final long INCIDENT_MS = 600_000;

    private static final int MAX_NAMES = 20;

    /** The kinds of finding, in the order of the message. */
    public enum Kind {
        JOBS(ReasonCode.RECOVERED_JOBS),
        DELETIONS(ReasonCode.RECOVERED_DELETIONS),
        DEVICES(ReasonCode.RECOVERED_DEVICES),
        REVOCATIONS(ReasonCode.RECOVERED_REVOCATIONS),
        BACKUP(ReasonCode.BACKUP_RESTORED),
        LATER_FOLDERS(ReasonCode.FOLDERS_ARE_LATER),
        UNKNOWN_FOLDERS(ReasonCode.FOLDERS_WITHOUT_JOB),
        LOST_JOBS(ReasonCode.JOBS_NOT_RECOVERED),
        /** Unlike {@link #BACKUP}, the database or another control node has outlived the backup. */
        RESTORED_NODE(ReasonCode.NODE_RESTORED);

        private final ReasonCode code;

        Kind(ReasonCode code) {
            this.code = code;
        }
    }

    /** What the findings mean for an operator. */
    public enum Outcome {
        /** A backup is the newest state that is known. Any later change is lost, including revocations and deletions. */
        BACKUP_RESTORED,
        /** There are traces of changes that no copy has. */
        INCOMPLETE,
        /** The database has everything again that the witnesses have. */
        RECOVERED,
        /** Only a control node went back. */
        NODE_RESTORED
    }

    /**
     * @param names the first jobs, devices, tokens or folders
     * @param hasMore whether there are more than those
     */
    public record Part(Kind kind, List<String> names, boolean hasMore) {
        private Part plus(Collection<String> more) {
            List<String> all =
                    Stream.concat(names.stream(), more.stream()).distinct().toList();
            return new Part(kind, all.stream().limit(MAX_NAMES).toList(), hasMore || all.size() > MAX_NAMES);
        }

        private Reason reason() {
            return kind.code.of(String.join(", ", names) + (hasMore ? ", …" : ""));
        }
    }

    public static Recovery at(long nowMs) {
        return new Recovery(nowMs, nowMs, 0, List.of());
    }

    /** Returns the report to which a new sign is added: this one, or an empty one after a long time. */
    public Recovery continuedAt(long nowMs) {
        return Math.abs(nowMs - updatedMs) < INCIDENT_MS
                ? new Recovery(foundMs, nowMs, knownUntilMs, parts)
                : at(nowMs);
    }

    public Recovery with(Kind kind, Collection<String> names) {
        if (names.isEmpty()) {
            return this;
        }
        Part before =
                parts.stream().filter(part -> part.kind == kind).findAny().orElse(new Part(kind, List.of(), false));
        List<Part> all = new ArrayList<>(parts);
        all.remove(before);
        all.add(before.plus(names));
        all.sort(Comparator.comparing(Part::kind));
        return new Recovery(foundMs, updatedMs, knownUntilMs, List.copyOf(all));
    }

    public Recovery knownUntil(long ms) {
        return new Recovery(foundMs, updatedMs, Math.max(knownUntilMs, ms), parts);
    }

    public Outcome outcome() {
        List<Kind> kinds = parts.stream().map(Part::kind).toList();
        if (kinds.contains(Kind.BACKUP)) {
            return Outcome.BACKUP_RESTORED;
        } else if (Stream.of(Kind.LATER_FOLDERS, Kind.UNKNOWN_FOLDERS, Kind.LOST_JOBS)
                .anyMatch(kinds::contains)) {
            return Outcome.INCOMPLETE;
        }
        return knownUntilMs == 0 && kinds.equals(List.of(Kind.RESTORED_NODE))
                ? Outcome.NODE_RESTORED
                : Outcome.RECOVERED;
    }

    public Reason reason() {
        return Reason.combine(parts.stream().map(Part::reason).toList())
                .and(knownUntilMs == 0 ? Reason.NONE : ReasonCode.KNOWN_UNTIL.of(time(knownUntilMs)));
    }

    /** Formats a time for a name or a message. */
    public static String time(long ms) {
        return Instant.ofEpochMilli(ms).truncatedTo(ChronoUnit.SECONDS).toString();
    }
}
