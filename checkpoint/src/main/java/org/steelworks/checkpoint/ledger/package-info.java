/** The ledger's file. */
package org.steelworks.checkpoint.ledger;
