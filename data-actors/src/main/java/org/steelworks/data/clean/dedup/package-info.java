/** Deduplication operators, which compute exact, MinHash and SimHash signatures. */
package org.steelworks.data.clean.dedup;
