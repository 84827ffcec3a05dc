/** The work units of a preprocessing job: their byte ranges, statistics and completion state. */
package org.steelworks.data.read.unit;
