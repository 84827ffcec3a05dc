/** A document, and the reason why one was rejected. */
package org.steelworks.data.document;
