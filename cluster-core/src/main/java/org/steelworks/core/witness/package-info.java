/**
 * Keeps copies of the job journal's facts outside its database, so that a journal which has gone back in time is noticed
 * and recovered. This package treats the facts as text. The job scheduler decides what they mean.
 */
@NullMarked
package org.steelworks.core.witness;

import org.jspecify.annotations.NullMarked;
