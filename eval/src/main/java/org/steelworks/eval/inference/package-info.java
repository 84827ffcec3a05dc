/** Loads trained models for generation and scoring. */
package org.steelworks.eval.inference;
