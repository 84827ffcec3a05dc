/** Durable files, with atomic renames and fsync. */
package org.steelworks.checkpoint.store;
