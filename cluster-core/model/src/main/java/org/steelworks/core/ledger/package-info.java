/**
 * The append-only data ledger, which defines a run's past and future samples, and the rules that extend it. Does no
 * I/O.
 */
package org.steelworks.core.ledger;
