package org.steelworks.gpu.reduce;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

/**
 * Adds gradients, divides by the number of leaves and sums the squares in one fused pass through memory. Tensor operators
 * would need one pass for each operation. Buffers are direct, little-endian fp32, used from position to limit. Each
 * element gets the exact IEEE 754 result.
 *
 * <p>Squares are summed in fp64, because fp32 would lose precision for a large model. There are four accumulators,
 * chosen by index modulo four and combined pairwise at the end of each part. The results therefore depend on neither
 * the thread count nor the CPU's vector width. Thread-safe.
 */
public final class GradientMean implements SumArithmetic {
    /**
     * The number of elements whose squares are summed together. The operands and result of one part fit the L2 cache.
     */
    public static final int PART_ELEMENTS = 65_536;

    /** An empty buffer, which means no addend. */
    public static final ByteBuffer NO_ADDEND = ByteBuffer.allocateDirect(0);

    private static final int LANES = 4;
    /**
     * Identifies the summation order of squares in the fingerprint. Update it if the order changes, since all members
     * must agree.
     */
    public static final String SQUARES_ORDER = LANES + " sums of fp64 in parts of " + PART_ELEMENTS;

    /**
     * Whether the CPU has FMA. The JVM's emulation is thousands of times slower. Both paths give the same bits, because
     * the square of an fp32 number is exact in fp64.
     */
    private static final boolean HAS_FMA =
            Boolean.parseBoolean(ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                    .getVMOption("UseFMA")
                    .getValue());

    private final float divisor;
    /**
     * The reciprocal of the divisor if it is exact, otherwise 0. Multiplying by it is faster and gives the same bits.
     */
    private final float reciprocal;

    /** @param divisor number of leaves */
    public GradientMean(int divisor) {
        if (ByteOrder.nativeOrder() != ByteOrder.LITTLE_ENDIAN) {
            throw new UnsupportedOperationException("gradients are little-endian, but this CPU is not");
        }
        this.divisor = divisor;
        this.reciprocal = Integer.bitCount(divisor) == 1 ? 1f / divisor : 0;
    }

    @Override
    public void add(ByteBuffer destination, ByteBuffer x, ByteBuffer addend) {
        requireSameLength(destination, x);
        requireSameLength(destination, addend);
        long to = address(destination);
        long first = address(x);
        long second = address(addend);
        int elements = destination.remaining() / Float.BYTES;
        for (int i = 0; i < elements; i++) {
            long offset = (long) i * Float.BYTES;
            UnsafeApi.putFloat(to + offset, UnsafeApi.getFloat(first + offset) + UnsafeApi.getFloat(second + offset));
        }
        keepReachable(destination, x, addend);
    }

    /**
     * Computes destination = (x + addend) / divisor elementwise, with the same bits as {@link #add} followed by a
     * division. The destination may alias an operand.
     *
     * @param addend the second operand, or an empty buffer for none
     * @param priorSumOfSquares the sum of squares of the preceding ranges. Splitting a bucket does not change the result if every
     *     range except the last is a multiple of {@link #PART_ELEMENTS} long.
     * @return {@code priorSumOfSquares} plus the destination's sum of squares, which is non-finite if and only if an element is
     */
    @Override
    public double meanInto(ByteBuffer destination, ByteBuffer x, ByteBuffer addend, double priorSumOfSquares) {
        requireSameLength(destination, x);
        boolean noAddend = !addend.hasRemaining();
        if (!noAddend) {
            requireSameLength(destination, addend);
        }
        long to = address(destination);
        long first = address(x);
        long second = address(addend);
        int bytes = destination.remaining();
        double sum = priorSumOfSquares;
        for (int from = 0; from < bytes; from += PART_ELEMENTS * Float.BYTES) {
            int elements = Math.min(PART_ELEMENTS, (bytes - from) / Float.BYTES);
            if (!noAddend) {
                sum += meanOfPart(to + from, first + from, second + from, elements);
            } else if (divisor == 1 && to == first) {
                sum += squaresOfPart(first + from, elements);
            } else {
                sum += meanOfPart(to + from, first + from, elements);
            }
        }
        keepReachable(destination, x, addend);
        return sum;
    }

    /** Keeps the buffers reachable, since raw addresses do not prevent their memory from being freed. */
    @SuppressWarnings("ReachabilityFenceUsage")
    private static void keepReachable(ByteBuffer destination, ByteBuffer x, ByteBuffer addend) {
        Reference.reachabilityFence(destination);
        Reference.reachabilityFence(x);
        Reference.reachabilityFence(addend);
    }

    static void requireSameLength(ByteBuffer first, ByteBuffer second) {
        if (first.remaining() != second.remaining() || !first.isDirect() || !second.isDirect()) {
            throw new IllegalArgumentException(
                    "ranges must be direct and equally long, not " + first + " and " + second);
        }
    }

    /** The address of the buffer's position. It is valid while the buffer is reachable. */
    private static long address(ByteBuffer range) {
        return BufferUtil.address(range) + range.position();
    }

    private double meanOfPart(long to, long x, long addend, int elements) {
        double s0 = 0;
        double s1 = 0;
        double s2 = 0;
        double s3 = 0;
        int i = 0;
        for (; i <= elements - LANES; i += LANES) {
            long offset = (long) i * Float.BYTES;
            float v0 = quotient(UnsafeApi.getFloat(x + offset) + UnsafeApi.getFloat(addend + offset));
            float v1 = quotient(UnsafeApi.getFloat(x + offset + 4) + UnsafeApi.getFloat(addend + offset + 4));
            float v2 = quotient(UnsafeApi.getFloat(x + offset + 8) + UnsafeApi.getFloat(addend + offset + 8));
            float v3 = quotient(UnsafeApi.getFloat(x + offset + 12) + UnsafeApi.getFloat(addend + offset + 12));
            put(to + offset, v0, v1, v2, v3);
            s0 = plusSquare(s0, v0);
            s1 = plusSquare(s1, v1);
            s2 = plusSquare(s2, v2);
            s3 = plusSquare(s3, v3);
        }
        for (; i < elements; i++) {
            long offset = (long) i * Float.BYTES;
            float v = quotient(UnsafeApi.getFloat(x + offset) + UnsafeApi.getFloat(addend + offset));
            UnsafeApi.putFloat(to + offset, v);
            s0 = plusSquare(s0, v);
        }
        return s0 + s2 + (s1 + s3);
    }

    /** The variant without an addend. A separate loop avoids a branch per element. */
    private double meanOfPart(long to, long x, int elements) {
        double s0 = 0;
        double s1 = 0;
        double s2 = 0;
        double s3 = 0;
        int i = 0;
        for (; i <= elements - LANES; i += LANES) {
            long offset = (long) i * Float.BYTES;
            float v0 = quotient(UnsafeApi.getFloat(x + offset));
            float v1 = quotient(UnsafeApi.getFloat(x + offset + 4));
            float v2 = quotient(UnsafeApi.getFloat(x + offset + 8));
            float v3 = quotient(UnsafeApi.getFloat(x + offset + 12));
            put(to + offset, v0, v1, v2, v3);
            s0 = plusSquare(s0, v0);
            s1 = plusSquare(s1, v1);
            s2 = plusSquare(s2, v2);
            s3 = plusSquare(s3, v3);
        }
        for (; i < elements; i++) {
            long offset = (long) i * Float.BYTES;
            float v = quotient(UnsafeApi.getFloat(x + offset));
            UnsafeApi.putFloat(to + offset, v);
            s0 = plusSquare(s0, v);
        }
        return s0 + s2 + (s1 + s3);
    }

    /** The variant for a single leaf, whose gradient is its own mean and need not be written. */
    private static double squaresOfPart(long x, int elements) {
        double s0 = 0;
        double s1 = 0;
        double s2 = 0;
        double s3 = 0;
        int i = 0;
        for (; i <= elements - LANES; i += LANES) {
            long address = x + (long) i * Float.BYTES;
            s0 = plusSquare(s0, UnsafeApi.getFloat(address));
            s1 = plusSquare(s1, UnsafeApi.getFloat(address + 4));
            s2 = plusSquare(s2, UnsafeApi.getFloat(address + 8));
            s3 = plusSquare(s3, UnsafeApi.getFloat(address + 12));
        }
        for (; i < elements; i++) {
            s0 = plusSquare(s0, UnsafeApi.getFloat(x + (long) i * Float.BYTES));
        }
        return s0 + s2 + (s1 + s3);
    }

    private static void put(long to, float v0, float v1, float v2, float v3) {
        UnsafeApi.putFloat(to, v0);
        UnsafeApi.putFloat(to + 4, v1);
        UnsafeApi.putFloat(to + 8, v2);
        UnsafeApi.putFloat(to + 12, v3);
    }

    private float quotient(float sum) {
        return reciprocal == 0 ? sum / divisor : sum * reciprocal;
    }

    private static double plusSquare(double sum, double value) {
        return HAS_FMA ? Math.fma(value, value, sum) : sum + value * value;
    }
}
