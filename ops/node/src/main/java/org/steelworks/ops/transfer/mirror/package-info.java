/**
 * The copy of a run in object storage ({@code checkpoint.mirror}). {@code RunMirror} keeps it up to date through {@code
 * MirrorWriter}, and {@code MirrorRestore} makes a run folder from it. {@code MirrorResume} repairs a started folder.
 *
 * <p>Only what {@code MirrorIndex} lists belongs to a mirror. Each update uploads into the folder of the next revision, and then
 * replaces the index with a conditional write. Listed objects are never overwritten, so neither a crash nor a writer that was
 * replaced can damage a mirror.
 */
package org.steelworks.ops.transfer.mirror;
