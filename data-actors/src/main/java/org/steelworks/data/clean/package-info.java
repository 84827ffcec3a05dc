/** Operators that map, filter and deduplicate documents, and recipes that chain them. */
package org.steelworks.data.clean;
