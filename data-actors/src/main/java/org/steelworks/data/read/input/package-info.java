/** Which files of a folder are text, and how each is read. */
package org.steelworks.data.read.input;
