package org.steelworks.data.pack;

/**
 * The progress of a packing job.
 *
 * @param file the file being read
 * @param bytesRead the input bytes read from disk so far
 * @param bytesTotal the size of all inputs on disk
 * @param documents the number of documents written
 * @param tokens the number of tokens written
 * @param shards the number of finished shards
 */
public record PackProgress(String file, long bytesRead, long bytesTotal, long documents, long tokens, long shards) {}
