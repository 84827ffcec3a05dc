/** Progress of long operations: what a worker is doing, how fast its items arrive, and when an operation that makes no progress counts as hung. */
package org.steelworks.core.progress;
