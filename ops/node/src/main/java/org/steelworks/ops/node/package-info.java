/**
 * A running node: its actors, worker processes, status, metrics, HTTP API and dashboard. Uses ops.admin and ops.jobs.
 */
package org.steelworks.ops.node;
