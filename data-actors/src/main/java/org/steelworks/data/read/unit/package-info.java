/** The work units of a preprocessing job: their byte ranges, scheduling, statistics and completion state. */
package org.steelworks.data.read.unit;
