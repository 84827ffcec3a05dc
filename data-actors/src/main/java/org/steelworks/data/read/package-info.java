/** Reads raw files as records of bounded size, detects their format, and reports malformed records. */
package org.steelworks.data.read;
