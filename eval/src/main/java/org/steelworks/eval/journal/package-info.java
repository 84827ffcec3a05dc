/** Records completed samples so that a stopped evaluation can resume. */
package org.steelworks.eval.journal;
