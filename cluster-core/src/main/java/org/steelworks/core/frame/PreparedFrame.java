package org.steelworks.core.frame;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import org.agrona.concurrent.UnsafeBuffer;
import org.steelworks.core.frame.sbe.GroupSizeEncodingDecoder;
import org.steelworks.core.frame.sbe.MessageHeaderDecoder;
import org.steelworks.core.frame.sbe.MessageHeaderEncoder;
import org.steelworks.core.frame.sbe.PreparedDecoder;
import org.steelworks.core.frame.sbe.PreparedEncoder;

/**
 * The payload of {@link FrameKind#PREPARED}, sent when a worker has the reduced gradient of every bucket that it holds.
 *
 * @param buckets the ordinals of the reported buckets
 * @param sumsOfSquares the sum of squares of each bucket's reduced gradient, in fp64
 * @param digests the 128-bit digest of each bucket's reduced gradient, as two longs, high half first
 * @param firstLeaf the sender's first leaf
 * @param losses the loss of each of the sender's leaves, in order
 * @param targetCounts the number of target tokens in each leaf
 * @param finite whether each leaf's loss and gradient were finite
 * @param weightsDigests the digests of the weights before this step, laid out like {@code digests}; empty if the
 *     previous step has no weights digest
 * @param firstValidationBatch the sender's first validation batch
 * @param validationLosses the loss of each validation batch; empty if the weights before this step were not validated
 * @param validationWeights the weight of each validation batch in the mean
 * @param metrics the objective's extra metrics, concatenated leaf by leaf; may be empty
 * @param audit empty unless the step is audited. It has the proposed steps until the next audit, the number of ranges,
 *     and the digests of the weights, the ranges and the optimizer's probes
 */
public record PreparedFrame(
        int[] buckets,
        double[] sumsOfSquares,
        long[] digests,
        int firstLeaf,
        double[] losses,
        long[] targetCounts,
        boolean[] finite,
        long[] weightsDigests,
        int firstValidationBatch,
        double[] validationLosses,
        long[] validationWeights,
        double[] metrics,
        long[] audit) {
    /** The maximum encoded size in bytes. */
    static final int MAX_LENGTH = length(
            PayloadBytes.MAX_GROUP_ENTRIES,
            PayloadBytes.MAX_GROUP_ENTRIES,
            PayloadBytes.MAX_GROUP_ENTRIES,
            PayloadBytes.MAX_GROUP_ENTRIES,
            PayloadBytes.MAX_GROUP_ENTRIES,
            PayloadBytes.MAX_GROUP_ENTRIES);

    public PreparedFrame {
        if (sumsOfSquares.length != buckets.length || digests.length != 2 * buckets.length) {
            throw new IllegalArgumentException(buckets.length + " buckets need as many sums and twice as many digest"
                    + " halves, not " + sumsOfSquares.length + " and " + digests.length);
        }
        if (finite.length != losses.length || targetCounts.length != losses.length) {
            throw new IllegalArgumentException(losses.length + " losses need as many counts and flags, not "
                    + targetCounts.length + " and " + finite.length);
        }
        if (weightsDigests.length != 0 && weightsDigests.length != digests.length) {
            throw new IllegalArgumentException(buckets.length + " buckets need no or twice as many weights digest"
                    + " halves, not " + weightsDigests.length);
        }
        if (validationWeights.length != validationLosses.length) {
            throw new IllegalArgumentException(validationLosses.length + " validation losses need as many weights, not "
                    + validationWeights.length);
        }
        PayloadBytes.checkGroupSize("buckets", buckets.length);
        PayloadBytes.checkGroupSize("leaves", losses.length);
        PayloadBytes.checkGroupSize("batches of validation", validationLosses.length);
        PayloadBytes.checkGroupSize("figures", metrics.length);
        PayloadBytes.checkGroupSize("audit words", audit.length);
    }

    private static int length(int buckets, int leaves, int weights, int validationLosses, int metrics, int audit) {
        return MessageHeaderEncoder.ENCODED_LENGTH
                + PreparedEncoder.BLOCK_LENGTH
                + 6 * GroupSizeEncodingDecoder.ENCODED_LENGTH
                + buckets * PreparedDecoder.BucketsDecoder.sbeBlockLength()
                + leaves * PreparedDecoder.LeavesDecoder.sbeBlockLength()
                + weights * PreparedDecoder.WeightsDecoder.sbeBlockLength()
                + validationLosses * PreparedDecoder.ValidationDecoder.sbeBlockLength()
                + metrics * PreparedDecoder.FiguresDecoder.sbeBlockLength()
                + audit * PreparedDecoder.AuditDecoder.sbeBlockLength();
    }

    /** Encodes this payload into a new buffer, ready for reading. */
    public ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(length(
                buckets.length,
                losses.length,
                weightsDigests.length / 2,
                validationLosses.length,
                metrics.length,
                audit.length));
        PreparedEncoder prepared = new PreparedEncoder()
                .wrapAndApplyHeader(new UnsafeBuffer(bytes), 0, new MessageHeaderEncoder())
                .firstLeaf(firstLeaf)
                .firstBatch(firstValidationBatch);
        PreparedEncoder.BucketsEncoder bucket = prepared.bucketsCount(buckets.length);
        for (int i = 0; i < buckets.length; i++) {
            bucket.next()
                    .sumOfSquares(sumsOfSquares[i])
                    .digestHigh(digests[2 * i])
                    .digestLow(digests[2 * i + 1])
                    .ordinal(buckets[i]);
        }
        PreparedEncoder.LeavesEncoder leaf = prepared.leavesCount(losses.length);
        for (int i = 0; i < losses.length; i++) {
            leaf.next().loss(losses[i]).targets(targetCounts[i]).finite((short) (finite[i] ? 1 : 0));
        }
        PreparedEncoder.WeightsEncoder weight = prepared.weightsCount(weightsDigests.length / 2);
        for (int i = 0; i < weightsDigests.length; i += 2) {
            weight.next().digestHigh(weightsDigests[i]).digestLow(weightsDigests[i + 1]);
        }
        PreparedEncoder.ValidationEncoder batch = prepared.validationCount(validationLosses.length);
        for (int i = 0; i < validationLosses.length; i++) {
            batch.next().loss(validationLosses[i]).weight(validationWeights[i]);
        }
        PreparedEncoder.FiguresEncoder metric = prepared.figuresCount(metrics.length);
        for (double value : metrics) {
            metric.next().value(value);
        }
        PreparedEncoder.AuditEncoder word = prepared.auditCount(audit.length);
        for (long value : audit) {
            word.next().word(value);
        }
        return bytes;
    }

    /** Decodes the buffer's remaining bytes. Returns empty if they are malformed. */
    public static Optional<PreparedFrame> decode(ByteBuffer bytes) {
        PayloadBytes payload = PayloadBytes.of(bytes);
        if (!payload.hasHeader(PreparedDecoder.SCHEMA_ID, PreparedDecoder.TEMPLATE_ID, PreparedDecoder.BLOCK_LENGTH)) {
            return Optional.empty();
        }
        int block = MessageHeaderDecoder.ENCODED_LENGTH + PreparedDecoder.BLOCK_LENGTH;
        int bucketsEnd = payload.groupEnd(block, PreparedDecoder.BucketsDecoder.sbeBlockLength());
        int leavesEnd = payload.groupEnd(bucketsEnd, PreparedDecoder.LeavesDecoder.sbeBlockLength());
        int weightsEnd = payload.groupEnd(leavesEnd, PreparedDecoder.WeightsDecoder.sbeBlockLength());
        int validationEnd = payload.groupEnd(weightsEnd, PreparedDecoder.ValidationDecoder.sbeBlockLength());
        int figuresEnd = payload.groupEnd(validationEnd, PreparedDecoder.FiguresDecoder.sbeBlockLength());
        if (!payload.endsAt(payload.groupEnd(figuresEnd, PreparedDecoder.AuditDecoder.sbeBlockLength()))) {
            return Optional.empty();
        }
        return read(new PreparedDecoder().wrapAndApplyHeader(payload.buffer(), 0, new MessageHeaderDecoder()));
    }

    private static Optional<PreparedFrame> read(PreparedDecoder prepared) {
        int firstLeaf = prepared.firstLeaf();
        int firstValidationBatch = prepared.firstBatch();
        PreparedDecoder.BucketsDecoder bucket = prepared.buckets();
        int[] buckets = new int[bucket.count()];
        double[] sums = new double[buckets.length];
        long[] digests = new long[2 * buckets.length];
        for (int i = 0; i < buckets.length; i++) {
            bucket.next();
            buckets[i] = bucket.ordinal();
            sums[i] = bucket.sumOfSquares();
            digests[2 * i] = bucket.digestHigh();
            digests[2 * i + 1] = bucket.digestLow();
        }
        PreparedDecoder.LeavesDecoder leaf = prepared.leaves();
        double[] losses = new double[leaf.count()];
        long[] targetCounts = new long[losses.length];
        boolean[] finite = new boolean[losses.length];
        for (int i = 0; i < losses.length; i++) {
            leaf.next();
            losses[i] = leaf.loss();
            targetCounts[i] = leaf.targets();
            finite[i] = leaf.finite() == 1;
        }
        PreparedDecoder.WeightsDecoder weight = prepared.weights();
        long[] weightsDigests = new long[2 * weight.count()];
        for (int i = 0; i < weightsDigests.length; i += 2) {
            weight.next();
            weightsDigests[i] = weight.digestHigh();
            weightsDigests[i + 1] = weight.digestLow();
        }
        PreparedDecoder.ValidationDecoder batch = prepared.validation();
        double[] validationLosses = new double[batch.count()];
        long[] validationWeights = new long[validationLosses.length];
        for (int i = 0; i < validationLosses.length; i++) {
            validationLosses[i] = batch.next().loss();
            validationWeights[i] = batch.weight();
        }
        PreparedDecoder.FiguresDecoder metric = prepared.figures();
        double[] metrics = new double[metric.count()];
        for (int i = 0; i < metrics.length; i++) {
            metrics[i] = metric.next().value();
        }
        PreparedDecoder.AuditDecoder word = prepared.audit();
        long[] audit = new long[word.count()];
        for (int i = 0; i < audit.length; i++) {
            audit[i] = word.next().word();
        }
        if (audit.length > 0 && (audit.length % 2 != 0 || audit[1] < 1 || audit[1] > audit.length / 2 - 2)) {
            return Optional.empty();
        }
        if (weightsDigests.length != 0 && weightsDigests.length != digests.length) {
            return Optional.empty();
        }
        return Optional.of(new PreparedFrame(
                buckets,
                sums,
                digests,
                firstLeaf,
                losses,
                targetCounts,
                finite,
                weightsDigests,
                firstValidationBatch,
                validationLosses,
                validationWeights,
                metrics,
                audit));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof PreparedFrame that
                && firstLeaf == that.firstLeaf
                && Arrays.equals(buckets, that.buckets)
                && Arrays.equals(sumsOfSquares, that.sumsOfSquares)
                && Arrays.equals(digests, that.digests)
                && Arrays.equals(losses, that.losses)
                && Arrays.equals(targetCounts, that.targetCounts)
                && Arrays.equals(finite, that.finite)
                && Arrays.equals(weightsDigests, that.weightsDigests)
                && firstValidationBatch == that.firstValidationBatch
                && Arrays.equals(validationLosses, that.validationLosses)
                && Arrays.equals(validationWeights, that.validationWeights)
                && Arrays.equals(metrics, that.metrics)
                && Arrays.equals(audit, that.audit);
    }

    @Override
    public int hashCode() {
        return 31 * (31 * Arrays.hashCode(buckets) + Arrays.hashCode(digests)) + Arrays.hashCode(losses);
    }

    @Override
    public String toString() {
        return "PreparedFrame[" + buckets.length + " buckets, " + losses.length + " leaves from " + firstLeaf + "]";
    }
}
