#Requires -Version 7.3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs the renclave tool in its container, with your keys, profiles and state on your own disk. It takes the tool's
# arguments. docs/start/macos-windows.md is the guide. The script "renclave" beside it does the same in sh, and
# explains the variables and the engine's options. Before version 7.3, PowerShell drops quotation marks from arguments.

$ErrorActionPreference = 'Stop'
$PSNativeCommandArgumentPassing = 'Standard'
$PSNativeCommandUseErrorActionPreference = $false

# Only a process of its own can tell whether its output goes to the terminal, and gets its arguments as plain texts.
$commandLine = [Environment]::GetCommandLineArgs()
$place = [Array]::IndexOf($commandLine, $PSCommandPath)
if ($place -lt 1 -or $commandLine[$place - 1] -ne '-File') {
    $shell = Join-Path $PSHOME ($IsWindows ? 'pwsh.exe' : 'pwsh')
    # PowerShell makes a list of a,b.
    $words = @($args | ForEach-Object { $_ -is [Array] ? $_ -join ',' : $_ })
    $encoding = [Console]::OutputEncoding
    try {
        [Console]::OutputEncoding = [Text.UTF8Encoding]::new()
        if ($MyInvocation.ExpectingInput) {
            # If a script names this variable directly, PowerShell takes the process's input for itself.
            (Get-Variable input -ValueOnly) | & $shell -NoProfile -File $PSCommandPath @words
        } else {
            & $shell -NoProfile -File $PSCommandPath @words
        }
    } finally {
        [Console]::OutputEncoding = $encoding
    }
    exit $LASTEXITCODE
}

function Stop-Misuse([string] $Sentence) {
    [Console]::Error.WriteLine("renclave: $Sentence")
    exit 2
}

# C:\Users\Ann is always /mnt/c/Users/Ann inside, because a profile remembers where its quorum file is.
function ConvertTo-InnerPath([string] $Path) {
    if ($Path -match '^([A-Za-z]):(.*)$') { $Path = "/mnt/$($Matches[1].ToLowerInvariant())$($Matches[2])" }
    $Path.Replace('\', '/')
}

# A text that only looks like a path is never changed: it could be a message to sign.
function ConvertTo-InnerArgument([string] $Text) {
    if ($Text -notmatch '^([A-Za-z]:|\.\.?)\\') { return $Text }
    if (-not (Test-Path -LiteralPath $Text)) {
        Stop-Misuse "$Text does not exist. To specify a new file, write it as name or folder/name."
    }
    ConvertTo-InnerPath $Text
}

function Get-WholePath([string] $Path) {
    $whole = [IO.Path]::TrimEndingDirectorySeparator((Resolve-Path -LiteralPath $Path).ProviderPath)
    if ($whole.StartsWith('\\')) { Stop-Misuse "The container cannot access $whole. Use a path with a drive letter." }
    $whole
}

function Get-Mount([string] $Source, [string] $Target) {
    'type=bind,"source={0}","target={1}"' -f $Source.Replace('"', '""'), $Target.Replace('"', '""')
}

$engine = $env:RENCLAVE_ENGINE ? $env:RENCLAVE_ENGINE : 'docker'
$program = Get-Command $engine -CommandType Application -ErrorAction Ignore | Select-Object -First 1
if (-not $program) { Stop-Misuse "$engine is not installed. Install it, or set RENCLAVE_ENGINE." }
$arguments = @($commandLine | Select-Object -Skip ($place + 1) | ForEach-Object { ConvertTo-InnerArgument $_ })
if ($arguments -cmatch '^--pkcs11(=|$)') {
    Stop-Misuse 'Hardware tokens do not work in the container. Run the tool on Linux.'
}
$further = $env:RENCLAVE_FOLDER ? $env:RENCLAVE_FOLDER : '.'
if (-not (Test-Path -LiteralPath $further -PathType Container)) { Stop-Misuse 'RENCLAVE_FOLDER is not a folder.' }

$data, $state = 'share', 'state' | ForEach-Object { Join-Path $HOME '.local' $_ }
$own = $data, $state | ForEach-Object { [IO.Directory]::CreateDirectory((Join-Path $_ 'renclave')).FullName }
$here = Get-WholePath '.'

# Windows has no such ids, and its own permissions protect the files.
$user = $IsWindows ? '1000:1000' : "$(id -u):$(id -g)"
$options = @(
    '--rm', '--interactive', '--init', '--pull', 'never', '--log-driver', 'none'
    '--no-healthcheck', '--network', 'host', '--read-only', '--cap-drop', 'ALL', '--security-opt', 'no-new-privileges'
    '--tmpfs', '/run/renclave-temporary:mode=1777', '--env', 'TMPDIR=/run/renclave-temporary'
    '--ulimit', 'memlock=8388608', '--ulimit', 'core=0', '--user', $user, '--workdir', (ConvertTo-InnerPath $here)
    '--env', "XDG_DATA_HOME=$(ConvertTo-InnerPath $data)", '--env', "XDG_STATE_HOME=$(ConvertTo-InnerPath $state)"
    '--env', 'RENCLAVE_SIGNER_STATE=', '--entrypoint', '/app/bin/renclave'
)
if ($engine -match 'podman(\.exe)?$') { $options += '--userns', 'keep-id' }
if (-not [Console]::IsInputRedirected -and -not [Console]::IsOutputRedirected) { $options += '--tty' }

foreach ($folder in $own + $here + (Get-WholePath $further) | Select-Object -Unique) {
    $options += '--mount', (Get-Mount $folder (ConvertTo-InnerPath $folder))
}
foreach ($name in 'RENCLAVE_SERVER_POLICY', 'RENCLAVE_POLICY') {
    $policy = [Environment]::GetEnvironmentVariable($name)
    if (-not $policy -or -not (Test-Path -LiteralPath $policy -PathType Leaf)) { continue }
    $options += '--mount', ((Get-Mount (Get-WholePath $policy) "/policies/$name") + ',readonly')
    [Environment]::SetEnvironmentVariable($name, "/policies/$name")
}

if (-not $env:USER) { $env:USER = [Environment]::UserName }
$passed = '^(RENCLAVE_[A-Z0-9_]+|EXPECTED_QUORUM_KEY|LOG_LEVEL|USER)$'
foreach ($variable in Get-ChildItem env: | Where-Object Name -CMatch $passed) {
    if ($variable.Value -match '^([A-Za-z]:|\.\.?)\\') {
        [Environment]::SetEnvironmentVariable($variable.Name, (ConvertTo-InnerPath $variable.Value))
    }
    $options += '--env', $variable.Name
}

$image = $env:RENCLAVE_IMAGE ? $env:RENCLAVE_IMAGE : 'renclave-v2:latest'
# The engine gets this process's input and output as they are.
$start = [Diagnostics.ProcessStartInfo]::new($program.Source)
foreach ($word in @('run') + $options + $image + $arguments) { $start.ArgumentList.Add($word) }
$process = [Diagnostics.Process]::Start($start)
$process.WaitForExit()
exit $process.ExitCode
