/** Rows of tokens that know what is learnt of them. */
package org.steelworks.core.example;
