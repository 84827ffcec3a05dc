/** Extracts the text of Word, OpenDocument, RTF, EPUB and PDF files in a child process. */
package org.steelworks.data.read.office;
