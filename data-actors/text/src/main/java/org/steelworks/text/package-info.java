/**
 * Unicode repair, normalization and scanning of text, with the results of the Python libraries that Data-Juicer uses.
 * This package and those below it use no other module.
 */
package org.steelworks.text;
