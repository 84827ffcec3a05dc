/** Identifiers of jobs, runs and workers. */
package org.steelworks.core.id;
