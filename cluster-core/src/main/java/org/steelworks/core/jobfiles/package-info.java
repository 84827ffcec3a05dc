/** Measures and deletes the folders of jobs. */
package org.steelworks.core.jobfiles;
