package org.steelworks.checkpoint.format;

/**
 * The three fp32 values stored per parameter element: the weight and AdamW's two moments. Muon keeps a matrix's momentum
 * as the first moment, and leaves the second zero.
 */
public enum StatePart {
    WEIGHTS("w"),
    FIRST_MOMENT("m"),
    SECOND_MOMENT("v");

    private final String key;

    StatePart(String key) {
        this.key = key;
    }

    /** Name of a bucket's tensor in a bucket file. */
    public String tensorName(int bucket) {
        return key + "." + bucket;
    }
}
