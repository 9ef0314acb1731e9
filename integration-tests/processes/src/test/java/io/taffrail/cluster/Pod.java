// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import io.taffrail.cluster.PodTemplate.Probe;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.concurrent.TimeUnit;

/** Container of one pod, with the probes that a kubelet would send to it. */
final class Pod implements AutoCloseable {
    private final String container;
    private final String address;
    private final PodTemplate template;
    private final Thread kubelet = new Thread(this::probe, "kubelet");
    private volatile boolean ready;
    private volatile boolean dead;
    private volatile boolean deleted;

    /**
     * Begins to probe a running container.
     *
     * @param container its name
     * @param address its IP address
     */
    Pod(String container, String address, PodTemplate template) {
        this.container = container;
        this.address = address;
        this.template = template;
        kubelet.start();
    }

    String container() {
        return container;
    }

    String address() {
        return address;
    }

    /** Returns whether the readiness probe succeeds and the pod is not being deleted. */
    boolean isReady() {
        return ready && !deleted;
    }

    /** Sends the readiness probe once, and returns whether it succeeds. */
    boolean answersReady() {
        return succeeds(template.readinessProbe());
    }

    /** Returns whether a kubelet would have restarted the container because of its probes. */
    boolean isDead() {
        return dead;
    }

    /** Ends the probes, because the pod is being deleted. Services no longer lead to it. */
    @Override
    public void close() {
        deleted = true;
        kubelet.interrupt();
    }

    private void probe() {
        try {
            awaitStart();
            Thread liveness = new Thread(this::probeLiveness, "liveness");
            liveness.setDaemon(true);
            liveness.start();
            probeReadiness();
        } catch (InterruptedException e) {
            ready = false;
        }
    }

    private void awaitStart() throws InterruptedException {
        Probe probe = template.startupProbe();
        for (int failures = 0; !succeeds(probe); failures++) {
            dead |= failures == probe.failureThreshold();
            TimeUnit.SECONDS.sleep(probe.periodSeconds());
        }
    }

    private void probeReadiness() throws InterruptedException {
        Probe probe = template.readinessProbe();
        int failures = 0;
        while (true) {
            failures = succeeds(probe) ? 0 : failures + 1;
            if (failures == 0) {
                ready = true;
            } else if (failures >= probe.failureThreshold()) {
                ready = false;
            }
            TimeUnit.SECONDS.sleep(probe.periodSeconds());
        }
    }

    private void probeLiveness() {
        Probe probe = template.livenessProbe();
        int failures = 0;
        while (!deleted) {
            failures = succeeds(probe) || deleted ? 0 : failures + 1;
            dead |= failures >= probe.failureThreshold();
            try {
                TimeUnit.SECONDS.sleep(probe.periodSeconds());
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private boolean succeeds(Probe probe) {
        URI page = URI.create("http://" + address + ":" + probe.port() + probe.path());
        try {
            HttpURLConnection connection = (HttpURLConnection) page.toURL().openConnection();
            connection.setConnectTimeout(probe.timeoutSeconds() * 1000);
            connection.setReadTimeout(probe.timeoutSeconds() * 1000);
            int code = connection.getResponseCode();
            connection.disconnect();
            return code >= 200 && code < 400;
        } catch (IOException e) {
            return false;
        }
    }
}
