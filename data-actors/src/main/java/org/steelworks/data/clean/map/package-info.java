/** Operators that rewrite a document's text. */
package org.steelworks.data.clean.map;
