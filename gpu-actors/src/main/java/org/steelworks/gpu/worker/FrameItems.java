package org.steelworks.gpu.worker;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;
import org.steelworks.core.frame.PreparedFrame;
import org.steelworks.core.generation.AuditDigests;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.step.Item;
import org.steelworks.core.step.ItemKind;
import org.steelworks.core.step.LeafSums;
import org.steelworks.core.step.Prepared;

/** Converts between the step machine's items and data plane frames. */
final class FrameItems {
    private FrameItems() {}

    static FrameKey key(Item item, long runTag, long generation, int sender) {
        return switch (item.kind()) {
            case GRADIENT -> FrameKey.gradient(runTag, generation, item.step(), sender, item.bucket(), item.node());
            case REDUCED -> FrameKey.reduced(runTag, generation, item.step(), sender, item.bucket());
            case WEIGHTS -> FrameKey.weights(runTag, generation, item.step(), sender, item.bucket());
            case SHARED -> FrameKey.shared(runTag, generation, item.step(), sender, item.bucket());
            case STATE -> FrameKey.state(runTag, generation, item.step(), sender, item.bucket());
            case PREPARED -> FrameKey.prepared(runTag, generation, item.step(), sender);
        };
    }

    /** Returns the item in a frame, or null if the step machine has no such kind of item. */
    static Item item(FrameKey key) {
        ItemKind kind = kind(key.kind());
        return kind == null ? null : new Item(kind, key.step(), key.bucket(), key.nodeLevel(), key.nodeIndex());
    }

    private static ItemKind kind(FrameKind kind) {
        return switch (kind) {
            case GRADIENT -> ItemKind.GRADIENT;
            case REDUCED -> ItemKind.REDUCED;
            case WEIGHTS -> ItemKind.WEIGHTS;
            case SHARED -> ItemKind.SHARED;
            case STATE -> ItemKind.STATE;
            case PREPARED -> ItemKind.PREPARED;
            case BLOCK, CREDIT, MISSING, ROUTED, ROUTES -> null;
        };
    }

    static PreparedFrame frame(Prepared prepared) {
        boolean[] finite = new boolean[prepared.leaves().losses().length];
        for (int i = 0; i < finite.length; i++) {
            finite[i] = Double.isFinite(prepared.leaves().losses()[i]);
        }
        return new PreparedFrame(
                prepared.buckets(),
                prepared.squares(),
                halves(prepared.digests()),
                prepared.firstLeaf(),
                prepared.leaves().losses(),
                prepared.leaves().targetCounts(),
                finite,
                halves(prepared.weightsDigests()),
                prepared.validation().firstBatch(),
                prepared.validation().losses().stream()
                        .mapToDouble(ValidationLosses.Batch::loss)
                        .toArray(),
                prepared.validation().losses().stream()
                        .mapToLong(ValidationLosses.Batch::weight)
                        .toArray(),
                prepared.leaves().metrics(),
                auditWords(prepared.audit()));
    }

    static Prepared prepared(long step, PreparedFrame frame) {
        return new Prepared(
                step,
                frame.buckets(),
                frame.sumsOfSquares(),
                digests(frame.digests()),
                frame.firstLeaf(),
                new LeafSums(frame.losses(), frame.targetCounts(), frame.metrics()),
                digests(frame.weightsDigests()),
                new ValidationLosses(
                        frame.firstValidationBatch(),
                        IntStream.range(0, frame.validationLosses().length)
                                .mapToObj(i -> new ValidationLosses.Batch(
                                        frame.validationLosses()[i], frame.validationWeights()[i]))
                                .toList()),
                audit(frame.audit()));
    }

    private static long[] auditWords(Prepared.Audit audit) {
        if (audit == null) {
            return new long[0];
        }
        AuditDigests digests = audit.digests();
        Digest128[] all = Stream.of(List.of(digests.weights()), digests.ranges(), digests.probes())
                .flatMap(List::stream)
                .toArray(Digest128[]::new);
        return LongStream.concat(
                        LongStream.of(audit.autoSteps(), digests.ranges().size()), Arrays.stream(halves(all)))
                .toArray();
    }

    private static Prepared.Audit audit(long[] words) {
        if (words.length == 0) {
            return null;
        }
        List<Digest128> all = List.of(digests(Arrays.copyOfRange(words, 2, words.length)));
        int rangesEnd = 1 + (int) words[1];
        return new Prepared.Audit(
                new AuditDigests(all.get(0), all.subList(1, rangesEnd), all.subList(rangesEnd, all.size())), words[0]);
    }

    private static long[] halves(Digest128[] digests) {
        long[] halves = new long[2 * digests.length];
        for (int i = 0; i < digests.length; i++) {
            halves[2 * i] = digests[i].high();
            halves[2 * i + 1] = digests[i].low();
        }
        return halves;
    }

    private static Digest128[] digests(long[] halves) {
        Digest128[] digests = new Digest128[halves.length / 2];
        for (int i = 0; i < digests.length; i++) {
            digests[i] = new Digest128(halves[2 * i], halves[2 * i + 1]);
        }
        return digests;
    }
}
