package org.steelworks.core.ledger;

import java.util.ArrayList;
import java.util.List;

/**
 * The data ledger's entry for one shard set: its initial mixture weight and its segments. Sample indices are relative
 * to the set, and equal the run's if there is only one set. Immutable.
 *
 * @param weight the initial relative weight, at least 1
 * @param segments sorted by first sample. Empty until the run has data
 */
public record SetLedger(long weight, List<Segment> segments) {

    public SetLedger {
        if (weight < 1) {
            throw new IllegalArgumentException("a shard set's weight is a whole number of at least 1, not " + weight);
        }
        segments = List.copyOf(segments);
        for (int i = 0; i < segments.size(); i++) {
            checkContinuity(segments.subList(0, i), segments.get(i));
        }
    }

    private static void checkContinuity(List<Segment> earlierSegments, Segment segment) {
        long previousStart = earlierSegments.isEmpty()
                ? 0
                : earlierSegments.get(earlierSegments.size() - 1).firstSample();
        boolean misplaced =
                earlierSegments.isEmpty() ? segment.firstSample() != 0 : segment.firstSample() < previousStart;
        if (misplaced) {
            throw new IllegalArgumentException("segment " + earlierSegments.size()
                    + " of the data ledger begins at sample " + segment.firstSample()
                    + "; the first begins at 0 and no segment before its predecessor, at " + previousStart);
        }
        long carried = remainingInEpoch(earlierSegments, segment.firstSample());
        if (segment.carried() != carried) {
            throw new IllegalArgumentException("segment " + earlierSegments.size() + " of the data ledger carries "
                    + segment.carried() + " samples, but its predecessor had " + carried + " left to deliver");
        }
    }

    /** Returns a copy with a segment appended. */
    public SetLedger with(Segment segment) {
        List<Segment> updated = new ArrayList<>(segments);
        updated.add(segment);
        return new SetLedger(weight, updated);
    }

    /** Returns the total number of blocks. */
    public long blocks() {
        return blocks(segments);
    }

    /**
     * Returns the number of samples left in the last segment's current epoch, at the set's sample {@code nextSample}.
     * This is 0 if an epoch has just ended, and the whole first epoch if the segment has not begun.
     */
    public long remainingInEpoch(long nextSample) {
        return remainingInEpoch(segments, nextSample);
    }

    private static long remainingInEpoch(List<Segment> segments, long nextSample) {
        if (segments.isEmpty()) {
            return 0;
        }
        Segment last = segments.get(segments.size() - 1);
        long used = nextSample - last.firstSample();
        if (used < 0) {
            throw new IllegalArgumentException(
                    "sample " + nextSample + " lies before the last segment, which begins at " + last.firstSample());
        }
        if (used <= last.firstEpochSamples()) {
            return last.firstEpochSamples() - used;
        }
        long totalBlocks = blocks(segments);
        long offsetInEpoch = (used - last.firstEpochSamples()) % totalBlocks;
        return offsetInEpoch == 0 ? 0 : totalBlocks - offsetInEpoch;
    }

    private static long blocks(List<Segment> segments) {
        return segments.stream().mapToLong(Segment::addedBlocks).reduce(0L, Math::addExact);
    }

    /** The segments as canonical JSON: {@code {"segments":[…]}}. The weight is not in it. */
    public String toCanonicalJson() {
        return "{" + segmentsField() + "}";
    }

    /** The field {@code "segments"} of the canonical JSON. */
    String segmentsField() {
        StringBuilder json = new StringBuilder("\"segments\":[");
        for (int s = 0; s < segments.size(); s++) {
            Segment segment = segments.get(s);
            json.append(s == 0 ? "" : ",");
            json.append("{\"carried\":").append(segment.carried());
            json.append(",\"first_sample\":").append(segment.firstSample());
            json.append(",\"key\":").append(segment.key());
            json.append(",\"shards\":[");
            for (int i = 0; i < segment.shards().size(); i++) {
                ShardEntry shard = segment.shards().get(i);
                json.append(i == 0 ? "" : ",");
                json.append("{\"blocks\":").append(shard.blocks());
                json.append(",\"sha256\":\"").append(shard.sha256()).append("\"}");
            }
            json.append("]}");
        }
        return json.append("]").toString();
    }
}
