/**
 * The commands that the Helm chart runs: the two parts of the CSI driver, and the handling of keys
 * in Kubernetes Secrets. Start at {@link io.troupe.node.cli.kubernetes.CsiCommand}.
 */
@NullMarked
package io.troupe.node.cli.kubernetes;

import org.jspecify.annotations.NullMarked;
