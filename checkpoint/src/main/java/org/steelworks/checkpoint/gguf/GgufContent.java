package org.steelworks.checkpoint.gguf;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.steelworks.checkpoint.gguf.TensorWriter.Chunk;
import org.steelworks.checkpoint.huggingface.ExportFile;
import org.steelworks.core.io.OrderedTasks;

/** Computes any range of a GGUF file from the weights. The chunks of a range are encoded in parallel. Not thread-safe. */
final class GgufContent implements ExportFile.Content {
    /** Neighbouring ranges share a chunk, and a download asks for them slightly out of order. */
    private static final long CACHE_BYTES = 8 << 20;

    private final ByteBuffer header;
    private final GgufType type;
    private final int threads;
    private final long size;
    private final TreeMap<Long, Chunk> chunksByOffset = new TreeMap<>();
    /** Encoded chunks by offset, oldest first. */
    private final Map<Long, ByteBuffer> cache = new LinkedHashMap<>();

    private long cachedBytes;

    GgufContent(ByteBuffer header, List<GgufTensor> tensors, GgufType type, int cores) {
        this.header = header;
        this.type = type;
        this.threads = TensorWriter.threads(tensors, cores);
        long offset = header.limit();
        for (GgufTensor tensor : tensors) {
            for (Chunk chunk : Chunk.of(tensor)) {
                chunksByOffset.put(offset, chunk);
                offset += chunk.bytes();
            }
        }
        this.size = offset;
    }

    long size() {
        return size;
    }

    @Override
    public void read(long position, ByteBuffer out) throws IOException {
        long end = position + out.remaining();
        long first = Objects.requireNonNullElse(chunksByOffset.floorKey(position), 0L);
        Map<Long, Chunk> needed = chunksByOffset.subMap(first, end);
        encodeMissing(needed);
        copy(header, 0, position, out);
        for (long offset : needed.keySet()) {
            copy(Objects.requireNonNull(cache.get(offset)), offset, position, out);
        }
        for (Iterator<ByteBuffer> oldest = cache.values().iterator(); cachedBytes > CACHE_BYTES && cache.size() > 1; ) {
            cachedBytes -= oldest.next().limit();
            oldest.remove();
        }
    }

    private void encodeMissing(Map<Long, Chunk> needed) throws IOException {
        Deque<Long> submitted = new ArrayDeque<>();
        try (OrderedTasks<TensorWriter.Encoded> tasks = new OrderedTasks<>("gguf-encode", threads)) {
            for (Map.Entry<Long, Chunk> chunk : needed.entrySet()) {
                if (!cache.containsKey(chunk.getKey())) {
                    tasks.submit(chunk.getValue().read(type));
                    submitted.add(chunk.getKey());
                }
                while (tasks.isFull()) {
                    keep(submitted.remove(), tasks.take().bytes());
                }
            }
            while (!tasks.isEmpty()) {
                keep(submitted.remove(), tasks.take().bytes());
            }
        }
    }

    private void keep(long offset, ByteBuffer encoded) {
        cache.put(offset, encoded);
        cachedBytes += encoded.limit();
    }

    /** Appends the bytes of a part at {@code offset} that are not before {@code position}, as far as they fit. */
    private static void copy(ByteBuffer part, long offset, long position, ByteBuffer out) {
        int skipped = (int) Math.min(part.limit(), Math.max(0, position - offset));
        out.put(part.slice(skipped, Math.min(out.remaining(), part.limit() - skipped)));
    }
}
