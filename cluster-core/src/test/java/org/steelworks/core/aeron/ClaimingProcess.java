package org.steelworks.core.aeron;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.logbuffer.BufferClaim;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.steelworks.core.frame.FrameEncoder;
import org.steelworks.core.frame.FrameKey;

/**
 * A sender that the test kills mid-frame. Like {@link ChunkWriter}, it claims and writes frames. It commits the first
 * and leaves the second uncommitted.
 */
final class ClaimingProcess {
    static final int BYTES = 1000;

    private ClaimingProcess() {}

    static FrameKey key(int index) {
        return FrameKey.prepared(TestPeer.RUN, TestPeer.GENERATION, 1, index);
    }

    public static void main(String[] arguments) throws Exception {
        Path driver = Path.of(arguments[0]);
        Aeron aeron = Aeron.connect(
                new Aeron.Context().aeronDirectoryName(driver.toString()).epochClock(DriverClock.of(driver)));
        ExclusivePublication publication =
                aeron.addExclusivePublication("aeron:ipc?term-length=" + arguments[1], Integer.parseInt(arguments[2]));
        claim(publication, 0).commit();
        claim(publication, 1);
        System.out.write("claimed\n".getBytes(StandardCharsets.UTF_8));
        System.out.flush();
        while (System.in.read() >= 0) {
            Thread.onSpinWait();
        }
    }

    private static BufferClaim claim(ExclusivePublication publication, int index) {
        BufferClaim claim = new BufferClaim();
        while (publication.tryClaim(FrameEncoder.HEADER_LENGTH + BYTES, claim) < 0) {
            Thread.onSpinWait();
        }
        ByteBuffer payload = TestPeer.randomBytes(BYTES, index);
        claim.buffer().putBytes(claim.offset() + FrameEncoder.HEADER_LENGTH, payload, 0, BYTES);
        new FrameEncoder().encode(claim.buffer(), claim.offset(), key(index), BYTES, 0, BYTES);
        return claim;
    }
}
