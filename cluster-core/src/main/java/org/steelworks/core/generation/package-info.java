/** A generation is one membership of a run. This package plans which worker computes and holds what. */
package org.steelworks.core.generation;
