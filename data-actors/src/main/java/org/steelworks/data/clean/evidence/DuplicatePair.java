package org.steelworks.data.clean.evidence;

/** A document that a deduplicator dropped, and the one kept instead. */
public record DuplicatePair(Side dropped, Side kept) {
    /**
     * One document of the pair.
     *
     * @param set the name of its input set
     * @param source its file
     * @param index the 0-based record index in the file
     * @param text the start of the deduplicator's input
     */
    public record Side(String set, String source, long index, String text) {
        /** Shortens the full {@code text} to an excerpt. */
        public static Side of(String set, String source, long index, String text) {
            return new Side(set, source, index, DropExample.excerpt(text));
        }
    }
}
