/** Tokenizes documents and packs the tokens into shards. */
package org.steelworks.data.pack;
