/** The job scheduler: its queue, its rules and its journal. */
package org.steelworks.core.job;
