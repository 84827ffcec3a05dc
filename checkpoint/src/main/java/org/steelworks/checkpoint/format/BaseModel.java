package org.steelworks.checkpoint.format;

/**
 * The frozen model that an adapter was trained on.
 *
 * @param digest XXH3-128 of its weights as fp32, in the order of its parameter table; it does not depend on how files store them
 * @param folder where the run found it; only a hint, since the digest decides
 */
public record BaseModel(String digest, String folder) {
    /** Ignores the folder, which changes when a run is moved. */
    @Override
    public boolean equals(Object other) {
        return other instanceof BaseModel model && digest.equals(model.digest);
    }

    @Override
    public int hashCode() {
        return digest.hashCode();
    }
}
