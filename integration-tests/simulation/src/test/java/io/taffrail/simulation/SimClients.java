// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.grpc.ManagedChannel;
import io.taffrail.model.HostPort;
import io.taffrail.simulation.network.SimHost;
import io.taffrail.testsupport.SimulatedProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Producers and readers on a machine of their own, which has no faults. */
public final class SimClients {
    private static final int HOST_ID = 900;

    private final SimWorld world;
    private final SimHistory history;
    private final RecordForm mainForm;
    private final SimHost host;
    private final SimulatedProcess process;
    private final List<HostPort> brokers;
    private final List<SimProducer> producers = new ArrayList<>();
    private final List<SimReader> readers = new ArrayList<>();
    private Optional<SimStreamReader> streamReader = Optional.empty();
    private boolean stopped;

    SimClients(SimWorld world, List<HostPort> brokers, SimHistory history, RecordForm form) {
        this.mainForm = form;
        this.world = world;
        this.history = history;
        this.brokers = brokers;
        this.host = world.network().addHost(HOST_ID, SimNode.address(HOST_ID));
        this.process =
                new SimulatedProcess(
                        world.scheduler(), "clients", failure -> world.failed("a client", failure));
    }

    public SimHistory history() {
        return history;
    }

    public ManagedChannel channelTo(int broker) {
        return world.network().channelsOf(host, process).open(brokers.get(broker));
    }

    public SimDoor door() {
        return door(process);
    }

    /** Returns a connection for another process on the machine of the clients. */
    public SimDoor door(SimulatedProcess owner) {
        return new SimDoor(world, brokers, world.network().channelsOf(host, owner));
    }

    /** Starts a producer and a reader for each partition that has none. */
    public void work(String topic, int partitions) {
        while (!stopped && producers.size() < partitions) {
            int partition = producers.size();
            produce(topic, partition);
            if (!history.isLossy()) {
                read(topic, partition);
            }
        }
    }

    /** Starts the reader that uses Fetch. */
    void follow(String topic) {
        streamReader = Optional.of(new SimStreamReader(world, history, door(), topic));
        streamReader.get().start();
    }

    private void produce(String topic, int partition) {
        String name = "p" + producers.size();
        SimProducer producer = producer(name, topic, partition, history, mainForm);
        producers.add(producer);
        producer.start();
    }

    /** Creates a producer that the caller starts and stops. */
    public SimProducer producer(
            String name, String topic, int partition, SimHistory written, RecordForm form) {
        return new SimProducer(
                world, written, door(), process.executor(name), name, topic, partition, form);
    }

    private void read(String topic, int partition) {
        String readerName = "r" + readers.size();
        SimReader reader =
                new SimReader(
                        world,
                        history,
                        door(),
                        process.executor(readerName),
                        readerName,
                        topic,
                        partition);
        readers.add(reader);
        reader.start();
    }

    public void stopProducing() {
        stopped = true;
        producers.forEach(SimProducer::stop);
    }

    /** Returns whether every request of the producers was answered. */
    boolean allAnswered() {
        return producers.stream().allMatch(SimProducer::isIdle);
    }

    public void stopReading() {
        readers.forEach(SimReader::stop);
        readers.clear();
        streamReader.ifPresent(SimStreamReader::stop);
    }

    /** Replaces all readers by new ones that start at the beginning of each partition. */
    public void readAnew(String topic) {
        stopReading();
        history.forgetReads();
        IntStream.range(0, producers.size()).forEach(partition -> read(topic, partition));
    }

    /** Returns whether every reader has read all acknowledged records. */
    public boolean allRead() {
        return readers.stream()
                .allMatch(reader ->
                        reader.nextOffset() >= history.acknowledgedEnd(reader.partition()));
    }
}
