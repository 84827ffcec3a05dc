package org.steelworks.data.pack;

/** Told of the progress of a packing, on the packing thread, a few times per MiB of input; must return soon. */
@FunctionalInterface
public interface PackListener {

    void progress(PackProgress progress);
}
