package org.steelworks.gpu.generate;

import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.KvCache;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * Writes any number of texts side by side. Each round reads a chunk of one prompt and writes a token of as many texts as there are
 * rows; texts take turns. What is written depends on the weights, the prompt, the request and the number of rows, never on
 * the other texts. Device thread only.
 */
public final class BatchGenerator implements AutoCloseable {
    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final ModelSpec spec;
    private final int rows;
    private final Prefill reader;
    private final Deque<DecodeState> reading = new ArrayDeque<>();
    private final Deque<DecodeState> writing = new ArrayDeque<>();
    private final ByteBuffer stepLogits;
    private final ByteBuffer promptLogits;

    /**
     * @param rows texts that are computed at once
     * @param remembered bytes of finished texts that are kept, for prompts that begin like them
     */
    public BatchGenerator(SteelDecoder decoder, DeviceVectors weights, int rows, long remembered) {
        if (rows < 1) {
            throw new IllegalArgumentException("rows " + rows + " must be at least 1");
        }
        this.decoder = decoder;
        this.weights = weights;
        this.spec = decoder.table().spec();
        this.rows = rows;
        this.reader = new Prefill(decoder, weights, remembered);
        this.stepLogits = AlignedBuffers.allocate(DType.F32, (long) rows * spec.vocabSize());
        this.promptLogits = AlignedBuffers.allocate(DType.F32, spec.vocabSize());
    }

    /** Most tokens that can follow a prompt; the last one is not read any more. */
    public static int room(ModelSpec spec, int promptLength, int wanted) {
        return Math.min(wanted, spec.maxPositions() - promptLength + 1);
    }

    /** Bytes that a text takes while it is written. */
    public static long bytes(ModelSpec spec, int promptLength, int wanted) {
        return KvCache.bytes(spec, promptLength + Math.max(0, room(spec, promptLength, wanted) - 1));
    }

    /** Takes a text in; {@link #advance} writes it. */
    public void begin(int[] prompt, Generator.Request request, WritingListener listener, BooleanSupplier cancelled) {
        if (prompt.length == 0 || prompt.length > spec.maxPositions()) {
            throw new IllegalArgumentException("a prompt of " + prompt.length + " tokens must have 1 .. "
                    + spec.maxPositions() + ", the model's " + spec.maxPositionsKey());
        }
        int room = room(spec, prompt.length, request.maxNewTokens());
        KvCache cache = decoder.cache(prompt.length + Math.max(0, room - 1));
        SequenceState text = new SequenceState(prompt, cache, request.promptAlternatives());
        reading.add(new DecodeState(room, text, request, listener, cancelled));
    }

    /** Texts that are not finished. */
    public int open() {
        return reading.size() + writing.size();
    }

    /** One round. */
    public void advance() {
        DecodeState next = reading.poll();
        if (next != null && stillWanted(next)) {
            readOn(next);
        }
        List<DecodeState> turn = new ArrayList<>();
        while (turn.size() < rows && !writing.isEmpty()) {
            DecodeState text = writing.poll();
            if (stillWanted(text)) {
                turn.add(text);
            }
        }
        if (!turn.isEmpty()) {
            step(turn);
        }
    }

    private boolean stillWanted(DecodeState text) {
        if (text.cancelled.getAsBoolean()) {
            fail(text, new ComputeCancelled("the next token"));
            return false;
        }
        return true;
    }

    private void readOn(DecodeState text) {
        try {
            List<SequenceState> active = Stream.concat(writing.stream(), reading.stream())
                    .map(other -> other.reading)
                    .toList();
            Prefill.Read read = reader.next(text.reading, active, text.cancelled);
            if (read == null) {
                reading.add(text);
                return;
            }
            try (DeviceTensor last = read.last()) {
                begun(text, last, read.scores());
            }
        } catch (RuntimeException e) {
            fail(text, e);
        }
    }

    /** The prompt is read: its scores are told, and its last position says the first token. */
    private void begun(DecodeState text, DeviceTensor last, List<TopLogProbs> scores) {
        if (!scores.isEmpty()) {
            text.listener.onPrompt(scores.subList(1, scores.size()));
        }
        if (text.request.maxNewTokens() == 0) {
            end(text, Completion.End.LENGTH);
            return;
        }
        decoder.logitsBehind(last, weights, promptLogits, text.cancelled);
        chosen(text, row(promptLogits, 0));
    }

    private void step(List<DecodeState> turn) {
        int[] ids = turn.stream().mapToInt(DecodeState::last).toArray();
        List<KvCache> caches = turn.stream().map(text -> text.reading.cache).toList();
        try {
            decoder.step(ids, weights, caches, rows, stepLogits, () -> false);
        } catch (RuntimeException e) {
            turn.forEach(text -> fail(text, e));
            return;
        }
        for (int i = 0; i < turn.size(); i++) {
            DecodeState text = turn.get(i);
            try {
                chosen(text, row(stepLogits, i));
            } catch (RuntimeException e) {
                fail(text, e);
            }
        }
    }

    private float[] row(ByteBuffer logits, int row) {
        float[] values = new float[spec.vocabSize()];
        FloatBuffer all = logits.asFloatBuffer();
        all.get(row * values.length, values);
        return values;
    }

    private void chosen(DecodeState text, float[] logits) {
        Optional<Completion.End> end = text.choose(logits);
        if (end.isPresent()) {
            end(text, end.get());
        } else {
            writing.add(text);
        }
    }

    private void end(DecodeState text, Completion.End end) {
        text.listener.onEnd(end);
        reader.keep(text.reading);
    }

    private static void fail(DecodeState text, RuntimeException cause) {
        text.reading.close();
        text.listener.onFailure(cause);
    }

    /** Ends all texts. */
    @Override
    public void close() {
        for (Deque<DecodeState> texts : List.of(reading, writing)) {
            while (!texts.isEmpty()) {
                fail(texts.poll(), new ComputeCancelled("the end of the generator"));
            }
        }
        reader.close();
    }
}
