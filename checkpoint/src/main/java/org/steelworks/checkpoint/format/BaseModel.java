package org.steelworks.checkpoint.format;

/**
 * The frozen model that a LoRA adapter was trained on.
 *
 * @param digest the XXH3-128 of the weights as fp32, in parameter table order, independent of the file format
 * @param folder the folder that the run loaded the model from. It is only a hint: the digest identifies the model.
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
