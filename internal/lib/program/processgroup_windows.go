package program

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// startGroup starts the program in a new job object, and makes Cancel kill the
// whole job. Until release is called, the job also dies with this process.
func startGroup(cmd *exec.Cmd) (release func() error, err error) {
	job, err := StartJob(cmd)
	if err != nil {
		return nil, err
	}
	return func() error { return errors.Join(setLimits(job, 0), windows.CloseHandle(job)) }, nil
}

// StartJob starts the program in a new job object, which dies when its handle is closed.
func StartJob(cmd *exec.Cmd) (windows.Handle, error) {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0, fmt.Errorf("create a job object: %w", err)
	}
	err = setLimits(job, windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE)
	if err == nil {
		err = startInJob(cmd, job)
	}
	if err != nil {
		return 0, errors.Join(err, windows.CloseHandle(job))
	}
	return job, nil
}

// startInJob starts the program suspended, so that it has no children outside
// the job. As on Unix, Ctrl-C does not reach it.
func startInJob(cmd *exec.Cmd, job windows.Handle) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{
		CreationFlags: windows.CREATE_SUSPENDED | windows.CREATE_NEW_PROCESS_GROUP,
	}
	assigned := make(chan struct{})
	cmd.Cancel = func() error {
		<-assigned
		return windows.TerminateJobObject(job, 1)
	}
	if err := cmd.Start(); err != nil {
		return err
	}

	err := assignAndResume(cmd.Process, job)
	close(assigned)
	if err != nil {
		return errors.Join(fmt.Errorf("start in a job object: %w", err), cmd.Process.Kill(), cmd.Wait())
	}
	return nil
}

func assignAndResume(process *os.Process, job windows.Handle) (err error) {
	// ResumeThread needs the handle of the first thread, which package os closes.
	resume := windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")
	handleErr := process.WithHandle(func(handle uintptr) {
		if err = windows.AssignProcessToJobObject(job, windows.Handle(handle)); err != nil {
			return
		}
		if status, _, _ := resume.Call(handle); uint32(status) != 0 {
			err = windows.NTStatus(status)
		}
	})
	return errors.Join(handleErr, err)
}

func setLimits(job windows.Handle, flags uint32) error {
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = flags

	var pinner runtime.Pinner // the address is passed as an integer
	pinner.Pin(&limits)
	defer pinner.Unpin()
	_, err := windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	return os.NewSyscallError("SetInformationJobObject", err)
}
