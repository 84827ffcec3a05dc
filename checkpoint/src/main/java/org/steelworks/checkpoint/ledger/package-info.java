/** Reads and writes the step ledger and other append-only JSON Lines files. */
package org.steelworks.checkpoint.ledger;
