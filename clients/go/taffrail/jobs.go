// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"math"

	"google.golang.org/grpc/codes"

	pb "taffrail.io/api/taffrail/v1"
)

// Job names a job of a work queue. It is a [Stored], or the result of [Stored.WithKey].
type Job interface {
	taskNames() []*pb.TaskName
}

type keyedJob struct {
	place Stored
	key   []byte
}

// WithKey returns a name that means no job with another key. Use it for a place that you have
// stored, because a restore uses offsets again.
func (s Stored) WithKey(key []byte) Job {
	return keyedJob{s, append([]byte{}, key...)}
}

func (j keyedJob) taskNames() []*pb.TaskName {
	names := j.place.taskNames()
	names[0].Key = j.key
	return names
}

func (s Stored) taskNames() []*pb.TaskName {
	return []*pb.TaskName{{Topic: s.Topic, Partition: s.Partition, Offset: s.Offset}}
}

// DescribeTask returns a job of a work queue, in any state. The job is the result of sending it.
func (c *Client) DescribeTask(ctx context.Context, queue string, job Job) (*pb.TaskDescription, error) {
	request := &pb.ListTasksRequest{Queue: queue, Tasks: job.taskNames()}
	response, err := invoke(ctx, c.connection, false, pb.NewQueueServiceClient, pb.QueueServiceClient.ListTasks, request)
	if err != nil {
		return nil, err
	}
	return response.GetTasks()[0], nil
}

// ListTasks returns up to limit unfinished jobs that have one of the states, or any state.
func (c *Client) ListTasks(ctx context.Context, queue string, limit int, states ...pb.TaskState) ([]*pb.TaskDescription, error) {
	if limit < 1 {
		return nil, newError(codes.InvalidArgument, "", "limit must be at least 1, but is %d", limit)
	}
	return c.listTasks(ctx, &pb.ListTasksRequest{Queue: queue, States: states}, limit)
}

// FindTasks returns the jobs that have a key, in any state. A broker reads the whole topic for that.
func (c *Client) FindTasks(ctx context.Context, queue string, key []byte) ([]*pb.TaskDescription, error) {
	if key == nil {
		return nil, newError(codes.InvalidArgument, "", "key must not be nil")
	}
	return c.listTasks(ctx, &pb.ListTasksRequest{Queue: queue, Key: key}, math.MaxInt)
}

func (c *Client) listTasks(ctx context.Context, request *pb.ListTasksRequest, limit int) ([]*pb.TaskDescription, error) {
	var found []*pb.TaskDescription
	for {
		request.PageSize = int32(min(limit-len(found), 500))
		page, err := invoke(ctx, c.connection, false, pb.NewQueueServiceClient, pb.QueueServiceClient.ListTasks, request)
		if err != nil {
			return nil, err
		}
		found = append(found, page.GetTasks()...)
		if request.PageToken = page.GetNextPageToken(); request.PageToken == "" || len(found) >= limit {
			return found, nil
		}
	}
}

// CancelTask ends an unfinished job. Check Changed of the result. If a worker holds the job, it is
// told, and may still finish it.
func (c *Client) CancelTask(ctx context.Context, queue string, job Job) (*pb.TaskChange, error) {
	return c.changeTask(ctx, queue, pb.TaskAction_TASK_ACTION_CANCEL, job)
}

// RetryTask runs a job now that waits for its due time or for a retry.
func (c *Client) RetryTask(ctx context.Context, queue string, job Job) (*pb.TaskChange, error) {
	return c.changeTask(ctx, queue, pb.TaskAction_TASK_ACTION_RETRY, job)
}

// RedriveTask runs a job's dead letter now, with new attempts.
func (c *Client) RedriveTask(ctx context.Context, queue string, job Job) (*pb.TaskChange, error) {
	return c.changeTask(ctx, queue, pb.TaskAction_TASK_ACTION_REDRIVE, job)
}

// DiscardTask ends a job's dead letter, so that no redrive runs it.
func (c *Client) DiscardTask(ctx context.Context, queue string, job Job) (*pb.TaskChange, error) {
	return c.changeTask(ctx, queue, pb.TaskAction_TASK_ACTION_DISCARD, job)
}

func (c *Client) changeTask(ctx context.Context, queue string, action pb.TaskAction, job Job) (*pb.TaskChange, error) {
	request := &pb.ChangeTasksRequest{Queue: queue, Action: action, Tasks: job.taskNames()}
	response, err := invoke(ctx, c.connection, true, pb.NewQueueServiceClient, pb.QueueServiceClient.ChangeTasks, request)
	if err != nil {
		return nil, err
	}
	return response.GetResults()[0], nil
}

// PauseQueue lets a work queue deliver no tasks until it is resumed. Running ones continue.
func (c *Client) PauseQueue(ctx context.Context, queue string) error {
	return c.controlQueue(ctx, &pb.ControlQueueRequest{Queue: queue, Paused: new(true)})
}

// ResumeQueue ends the pause of a work queue.
func (c *Client) ResumeQueue(ctx context.Context, queue string) error {
	return c.controlQueue(ctx, &pb.ControlQueueRequest{Queue: queue, Paused: new(false)})
}

// LimitQueue limits the tasks that a work queue delivers to all its workers. math.Inf(1) removes
// the limit.
func (c *Client) LimitQueue(ctx context.Context, queue string, perSecond float64) error {
	if math.IsInf(perSecond, 1) {
		perSecond = 0
	} else if perSecond <= 0 {
		return newError(codes.InvalidArgument, "", "perSecond must be above 0, or infinite for no limit, but is %v", perSecond)
	}
	return c.controlQueue(ctx, &pb.ControlQueueRequest{Queue: queue, RatePerSecond: &perSecond})
}

func (c *Client) controlQueue(ctx context.Context, request *pb.ControlQueueRequest) error {
	_, err := invoke(ctx, c.connection, true, pb.NewQueueServiceClient, pb.QueueServiceClient.ControlQueue, request)
	return err
}
