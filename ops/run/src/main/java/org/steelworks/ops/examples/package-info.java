/** Generates the quickstart's corpus and benchmark from a seed. */
package org.steelworks.ops.examples;
