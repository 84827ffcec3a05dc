/** A run's initial data and later changes to it. No I/O. */
package org.steelworks.data.growth;
