/** The text of Word, OpenDocument, RTF, EPUB and PDF files, read in a process of its own. */
package org.steelworks.data.read.office;
