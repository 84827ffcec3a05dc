/** The rules that accept or refuse a change of a job, and the requests that work on a job's folder. */
@NullMarked
package org.steelworks.core.job.request;

import org.jspecify.annotations.NullMarked;
