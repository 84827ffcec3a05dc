/** Operators that keep or drop a document. */
package org.steelworks.data.clean.filter;
