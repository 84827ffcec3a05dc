package org.steelworks.text.tokens;

import org.steelworks.text.bpe.BpeEncoder;
import org.steelworks.text.bpe.IdBuffer;

/** The {@link TokenEngine} that uses the built-in BPE encoder. */
final class BuiltInEngine implements TokenEngine {
    private final String name;
    private volatile BpeEncoder encoder;

    BuiltInEngine(BpeEncoder encoder, String name) {
        this.encoder = encoder;
        this.name = name;
    }

    @Override
    public int[] encode(String text) {
        return requireOpen().encode(text);
    }

    @Override
    public void encode(byte[] utf8, int from, int to, IdBuffer ids) {
        requireOpen().encode(utf8, from, to, ids);
    }

    @Override
    public int[] encodeLiterally(String text) {
        return requireOpen().encodeLiterally(text);
    }

    @Override
    public String decode(int[] ids, boolean skipSpecial) {
        return requireOpen().decode(ids, skipSpecial);
    }

    @Override
    public void close() {
        encoder = null;
    }

    private BpeEncoder requireOpen() {
        BpeEncoder current = encoder;
        if (current == null) {
            throw new IllegalStateException("tokenizer " + name + " is closed");
        }
        return current;
    }
}
