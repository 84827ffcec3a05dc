package org.steelworks.data.document;

/**
 * One text in the preprocessing pipeline, identified by its source and index.
 *
 * @param source the raw file, relative to the input root, with forward slashes
 * @param index the 0-based record index in that file
 * @param text the output of the latest stage, never null
 */
public record Document(String source, long index, String text) {

    public Document withText(String newText) {
        return new Document(source, index, newText);
    }
}
