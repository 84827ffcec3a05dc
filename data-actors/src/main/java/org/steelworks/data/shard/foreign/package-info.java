/** Recognizes and reads the token files that other tools wrote. */
package org.steelworks.data.shard.foreign;
