/** The layouts of known datasets, each of which turns a record into a document. */
package org.steelworks.data.read.format;
