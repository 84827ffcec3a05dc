/** The byte layout of Steel-LLM's packed token files, and the rules for filling them. No I/O. */
package org.steelworks.data.shard.format;
