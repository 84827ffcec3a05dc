/**
 * Jobs: their table, the events and snapshots that journals store, and the messages of the scheduler and its runs.
 * Journals and messages name many of these classes, so they cannot move.
 */
package org.steelworks.core.job;
